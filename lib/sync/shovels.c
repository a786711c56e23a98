/* Shovels that have left the files, and are in the way of a replacement. */
#include "sync/run.h"

#include "base/text.h"
#include "live/shovel.h"
#include "prune/links.h"
#include "prune/records.h"

static bool is_of_shovel(const struct lq_step *step, enum lq_step_kind kind)
{
    return step->kind == kind &&
           lq_json_text_is(step->record->fields, "component", "shovel");
}

/* Whether a migration deletes a queue or exchange that a shovel names. */
static bool is_in_the_way(const struct lq_record *shovel,
                          const struct lq_run_part *migration)
{
    struct lq_live live;

    lq_live_init(&live, migration->vhost.name, migration->before.arena);
    lq_live_add_shovel(&live, shovel->fields);
    for (size_t i = 0; i < live.shovels.count; ++i) {
        const struct lq_live_shovel *const end = lq_array_at(&live.shovels, i);

        for (size_t k = 0; k < migration->steps.items.count; ++k) {
            const struct lq_step *const step = lq_step_at(&migration->steps, k);

            if (step->kind == (end->exchange ? LQ_STEP_DELETE_EXCHANGE
                                             : LQ_STEP_DELETE_QUEUE) &&
                lq_str_equal(step->name,
                             end->exchange ? end->exchange : end->queue)) {
                return true;
            }
        }
    }
    return false;
}

/*
 * Whether the steps set another shovel on the same source. That shovel starts
 * after the migrations, so nothing would take the source's messages meanwhile.
 */
static bool has_successor(const struct lq_record *shovel,
                          const struct lq_steps *steps)
{
    static const char *const sources[] = {"src-queue", "src-exchange",
                                          "src-address"};
    const json_t *const value = json_object_get(shovel->fields, "value");
    bool found = false;

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        for (size_t k = 0;
             is_of_shovel(step, LQ_STEP_SET_RECORD) && k < LQ_COUNT_OF(sources);
             ++k) {
            found |= json_equal(
                json_object_get(value, sources[k]),
                json_object_get(json_object_get(step->record->fields, "value"),
                                sources[k]));
        }
    }
    return found;
}

bool lq_run_find_first_shovels(struct lq_steps_run *run)
{
    const struct lq_steps *const steps = &run->plan.steps;

    for (size_t i = 0; run->refused && i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        bool comes_first = false;

        for (size_t k = 0;
             is_of_shovel(step, LQ_STEP_DELETE_RECORD) && k < run->parts.count;
             ++k) {
            comes_first |= lq_part_at(run, k)->migration &&
                           is_in_the_way(step->record, lq_part_at(run, k));
        }
        if (comes_first && !has_successor(step->record, steps)) {
            lq_steps_add(&run->first_shovels, step, run->diags->arena);
        }
    }
    return run->first_shovels.items.count > 0;
}

enum lq_status lq_run_delete_first_shovels(struct lq_steps_run *run)
{
    const struct lq_steps steps = run->first_shovels;
    struct lq_client *const client = run->survey.client;
    struct lq_map left = {.arena = run->diags->arena};
    struct lq_map losses = left;
    struct lq_session session = {.figures = false};

    for (size_t i = 0; i < steps.items.count; ++i) {
        const struct lq_record *const shovel = lq_step_at(&steps, i)->record;

        lq_map_keep(&left, shovel->id, shovel);
    }
    /* messages may have come since the plan counted them */
    enum lq_status status = lq_survey_again(&run->survey);
    if (status == LQ_OK) {
        status =
            lq_prune_find_backlogs(client, &run->survey.live, &left, &losses);
    }
    lq_session_use(&session, client);
    for (size_t i = 0; i < steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&steps, i);
        const char *const loss = lq_map_get(&losses, step->record->id);

        if (loss) {
            status = lq_session_refuse(&session, "cannot delete %s: %s",
                                       step->name, loss);
        }
    }
    run->first_shovels.items.count = 0;
    return status == LQ_OK ? lq_prune_records_take(&session, &steps, &run->plan)
                           : status;
}
