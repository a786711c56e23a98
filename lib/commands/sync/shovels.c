/* Shovels that have left the files, and are in the way of a replacement. */
#include "commands/sync/run.h"

#include "change/prune/links.h"
#include "change/prune/records.h"
#include "change/steps/consumers.h"
#include "change/steps/deployed.h"
#include "core/base/text.h"
#include "core/state/shovel.h"

static bool deletes_shovel(const struct lq_step *step)
{
    return step->kind == LQ_STEP_DELETE_RECORD &&
           lq_json_text_is(step->record->fields, "component", "shovel");
}

/* The struct lq_live_shovel of a shovel that may be in the vhost of a part. */
static struct lq_array ends_in(const struct lq_run_part *part,
                               const struct lq_record *shovel)
{
    struct lq_live live;

    lq_live_init(&live, part->vhost.name, part->before.arena);
    lq_live_add_shovel(&live, shovel->fields);
    return live.shovels;
}

/*
 * Whether a migration deletes a queue that a shovel names. For an end that is
 * an exchange, any deleted exchange counts, since bindings may lead there.
 */
static bool is_in_the_way(const struct lq_record *shovel,
                          const struct lq_run_part *migration)
{
    const struct lq_array ends = ends_in(migration, shovel);

    for (size_t i = 0; i < ends.count; ++i) {
        const struct lq_live_shovel *const end = lq_array_at(&ends, i);

        for (size_t k = 0; k < migration->steps.items.count; ++k) {
            const struct lq_step *const step = lq_step_at(&migration->steps, k);

            if (end->exchange ? step->kind == LQ_STEP_DELETE_EXCHANGE
                              : step->kind == LQ_STEP_DELETE_QUEUE &&
                                    lq_str_equal(step->name, end->queue)) {
                return true;
            }
        }
    }
    return false;
}

/*
 * Whether the run adds a binding, a policy or a parameter. Any of them may be
 * the new route of a shovel's messages, which would have no route between the
 * shovel's deletion and that step.
 */
static bool adds_route(const struct lq_steps_run *run)
{
    const struct lq_diff *const diff = &run->drift->diff;
    bool adds = false;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);

        adds |= at->resource == LQ_BINDING &&
                lq_finding_kind(at->code) == LILYQ_MISSING;
    }
    for (size_t i = 0; i < run->plan.steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&run->plan.steps, i);

        adds |= (step->kind == LQ_STEP_SET_RECORD &&
                 step->record->kind == LQ_RECORD_PARAMETER) ||
                (step->policy && !lq_name_is_migration_policy(step->name));
    }
    return adds;
}

bool lq_run_find_first_shovels(struct lq_steps_run *run)
{
    const size_t errors = run->diags->error_count;
    struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};

    if (!run->refused || !run->wanted.records) {
        return false;
    }
    /* after the steps come the deletions that wait for a backlog */
    lq_steps_add_all(&steps, &run->plan.steps, run->diags->arena);
    for (size_t i = 0; i < run->parts.count; ++i) {
        lq_steps_add_all(&steps, &lq_part_at(run, i)->kept, run->diags->arena);
    }
    for (size_t i = 0; i < steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&steps, i);
        bool comes_first = false;

        for (size_t k = 0; deletes_shovel(step) && k < run->parts.count; ++k) {
            const struct lq_run_part *const part = lq_part_at(run, k);

            comes_first |= part->migration && part->is_refused &&
                           is_in_the_way(step->record, part);
        }
        if (comes_first && i >= run->plan.steps.items.count) {
            lq_error(run->diags, NULL,
                     "the %s has left the file, but cannot be deleted now: "
                     "deploy its removal first, and the replacement in a later "
                     "run",
                     step->name);
        } else if (comes_first && adds_route(run)) {
            lq_error(run->diags, NULL,
                     "the %s has left the file, but must run until the new "
                     "routes exist: deploy those first, with its removal, and "
                     "the replacement in a later run",
                     step->name);
        } else if (comes_first) {
            lq_steps_add(&run->first_shovels, step, run->diags->arena);
        }
    }
    return run->first_shovels.items.count > 0 &&
           run->diags->error_count == errors;
}

/*
 * Sets the `shovels` of a queue that a leaving shovel names as its source. That
 * shovel may not be running, or may read another broker. So once the API lists
 * an application among the consumers, only listed shovels count.
 */
static enum lq_status count_shovel(struct lq_session *session,
                                   const struct lq_consumers *consumers,
                                   struct lq_live_queue *queue)
{
    uint32_t shovels = 0;
    bool has_application = false;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < consumers->listed.count && status == LQ_OK; ++i) {
        const struct lq_listed_consumer *const at =
            lq_array_at(&consumers->listed, i);
        json_t *connection = NULL;

        if (lq_str_equal(at->queue, queue->name)) {
            status =
                lq_connection_find(session, at->connection, 0, &connection);
            const bool is_shovel = lq_has_prefix(
                lq_json_get_text(
                    json_object_get(connection, "client_properties"),
                    "connection_name", ""),
                "Shovel ");
            shovels += is_shovel;
            has_application |= connection && !is_shovel;
        }
    }
    queue->shovels = has_application ? shovels : queue->shovels + 1;
    return status;
}

enum lq_status lq_run_hide_first_shovels(const struct lq_steps_run *run,
                                         struct lq_run_part *part)
{
    const struct lq_steps *const steps = &run->first_shovels;
    struct lq_session *const session = &part->session;
    struct lq_consumers consumers;

    if (steps->items.count == 0) {
        return LQ_OK;
    }
    const struct lq_records left =
        lq_records_after_steps(&run->survey.live, steps, run->diags->arena);
    enum lq_status status = lq_consumers_list(session, &consumers);

    /* lq_live_take_shovels() would take each known shovel for a consumer */
    session->live.shovels.count = 0;
    lq_live_take_shovels(&session->live, &left);
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_array ends =
            ends_in(part, lq_step_at(steps, i)->record);

        for (size_t k = 0; k < ends.count && status == LQ_OK; ++k) {
            const struct lq_live_shovel *const end = lq_array_at(&ends, k);
            struct lq_live_queue *const queue =
                lq_live_queue(&session->live, end->queue);

            if (queue && end->is_source) {
                status = count_shovel(session, &consumers, queue);
            }
        }
    }
    return status;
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
