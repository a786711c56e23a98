#include "change/prune/records.h"

#include "change/prune/deletions.h"
#include "change/prune/links.h"
#include "change/prune/vhost.h"
#include "change/steps/deployed.h"
#include "compare/records/remove.h"

/*
 * The kinds go in the reverse of the order in which they are written: shovels
 * before their logins, and a permission before the topic permission that
 * restricts it.
 */
enum lq_status lq_prune_records_plan(const struct lq_survey *survey,
                                     const struct lq_earlier *against,
                                     const struct lq_prune_case *about,
                                     const struct lq_steps *earlier,
                                     struct lq_steps *out)
{
    struct lq_records_job records = survey->records;
    struct lq_arena *const arena = records.diags->arena;
    const struct lq_records live =
        lq_records_after_steps(records.live, earlier, arena);
    struct lq_map left = {.arena = arena};
    struct lq_map deleted = left;
    struct lq_map losses = left;

    records.live = &live;
    enum lq_status status = lq_records_left_over(
        &records, against ? &against->records : NULL, &left);
    if (status == LQ_OK) {
        status = lq_prune_find_backlogs(survey->client, &live, &left, &losses);
    }
    for (size_t i = live.items.count; status == LQ_OK && i-- > 0;) {
        const struct lq_record *const record = lq_record_at(&live, i);
        struct lq_step step = {.kind = LQ_STEP_DELETE_RECORD, .record = record};
        const struct lq_record *const user = lq_left_user_of(record, &left);
        const char *stays = lq_map_get(&losses, record->id);

        /* the broker deletes a user's records with the user */
        if (!lq_map_get(&left, record->id) ||
            (user && !lq_record_need(&records, user, &left, &deleted))) {
            continue;
        }
        step.name = lq_record_label(record, arena);
        stays =
            stays ? stays : lq_record_need(&records, record, &left, &deleted);
        stays = stays ? stays : lq_prune_unlisted(about, &step, arena);
        if (stays) {
            lq_prune_keep(about, &step, stays, records.diags);
            continue;
        }
        lq_map_keep(&deleted, record->id, record);
        lq_steps_add(out, &step, arena);
    }
    return status;
}

enum lq_status lq_prune_records_take(struct lq_session *session,
                                     const struct lq_steps *steps,
                                     struct lq_change_plan *plan)
{
    size_t done = 0;
    enum lq_status status = LQ_OK;

    plan->report.ending = LILYQ_STEPS_PARTLY; /* until the run ends well */
    while (status == LQ_OK && done < steps->items.count) {
        status = lq_client_is_stopped(session->client)
                     ? LQ_REFUSED
                     : lq_record_delete(session->client,
                                        lq_step_at(steps, done)->record);
        done += status == LQ_OK;
    }
    plan->report.done += done;
    return lq_prune_finish(&(struct lq_execution){.session = session,
                                                  .steps = steps,
                                                  .done = done},
                           status, plan);
}
