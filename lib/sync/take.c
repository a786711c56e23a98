/*
 * Takes the steps of a plan. Messages come and go while earlier parts are at
 * work, so a later part first counts them again. It adds no change.
 */
#include "sync/run.h"

#include "base/clock.h"
#include "prune/records.h"
#include "prune/vhost.h"
#include "render/steps.h"

#include <poll.h>

#define POLL_MILLIS 1000

static bool has_written(const struct lq_steps_run *run)
{
    return run->plan.report.ending == LILYQ_STEPS_PARTLY;
}

/* Takes the steps of a part in its vhost, and adds them to the report. */
static enum lq_status execute(struct lq_steps_run *run,
                              struct lq_run_part *part,
                              struct lq_execution *execution)
{
    struct lilyq_steps_report *const report = &run->plan.report;
    enum lq_status status = LQ_OK;

    execution->session = &part->session;
    execution->steps = &part->steps;
    execution->wait_millis = run->options->wait_millis;
    status = lq_execute(execution);
    report->ending = LILYQ_STEPS_PARTLY; /* until the run ends well */
    report->done += execution->done;
    report->moved += execution->moved;
    report->doubled += execution->duplicates;
    return status;
}

static enum lq_status take_migration(struct lq_steps_run *run,
                                     struct lq_run_part *part)
{
    struct lq_execution execution = {.done = 0};
    enum lq_status status =
        part->session.control ? LQ_OK : lq_session_connect(&part->session);

    if (status == LQ_OK && has_written(run)) {
        status = lq_migrate_recount(part->migration);
    } else if (run->apply) {
        run->apply->dropped = part->dropped;
    }
    if (status == LQ_OK) {
        status = lq_migrate_prepare(part->migration, &execution);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (!run->is_reviewed && !has_written(run)) {
        lq_steps_announce(&run->plan, part->session.hooks, run->diags->arena);
    }
    status = execute(run, part, &execution);
    status = lq_migrate_finish(part->migration, &execution, status, &run->plan);
    /* a replacement ends with a fresh reading */
    if (!part->session.figures) {
        part->after = part->session.live;
    }
    return status;
}

static enum lq_status take_apply(struct lq_steps_run *run)
{
    struct lq_steps rest = {.items.item_size = sizeof(struct lq_step)};
    enum lq_status status =
        has_written(run) ? lq_apply_recount(run->applying) : LQ_OK;

    if (status == LQ_OK) {
        run->plan.report.ending = LILYQ_STEPS_PARTLY;
        status = lq_apply_write(run->applying);
        lq_list_applied(run, &rest);
        run->plan.report.done += run->apply_steps - rest.items.count;
    }
    return status;
}

/*
 * Checks the deletions of a part against the broker as it is by now, and leaves
 * out those that a message has come to need.
 */
static enum lq_status check_deletions(struct lq_steps_run *run,
                                      struct lq_run_part *part)
{
    static const struct lq_steps none;
    struct lq_arena *const arena = run->diags->arena;
    struct lq_map listed = {.arena = arena};
    enum lq_status status =
        part->vhost.all ? LQ_OK : lq_survey_again(&run->survey);

    for (size_t i = 0; i < part->steps.items.count; ++i) {
        (void)lq_map_keep(&listed,
                          lq_step_id(lq_step_at(&part->steps, i), arena), part);
    }
    part->about.listed = &listed;
    status = status == LQ_OK ? lq_plan_deletions(run, part, &none) : status;
    part->about.listed = NULL;
    lq_part_mark_steps(run, part);
    for (size_t i = 0; i < part->steps.items.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = lq_step_at(&part->steps, i);

        if (!lq_map_get(&listed, lq_step_id(step, arena))) {
            status = lq_session_refuse(&part->session,
                                       "something has changed during the run: "
                                       "the list has no step to %s",
                                       lq_step_text(step, arena));
        }
    }
    return status;
}

static enum lq_status take_deletions(struct lq_steps_run *run,
                                     struct lq_run_part *part)
{
    struct lq_session *const session = &part->session;
    struct lq_execution execution = {.done = 0};
    enum lq_status status =
        has_written(run) ? check_deletions(run, part) : LQ_OK;

    if (status != LQ_OK || part->steps.items.count == 0) {
        return status;
    }
    if (!part->vhost.all) {
        return lq_prune_records_take(session, &part->steps, &run->plan);
    }
    status = session->control ? LQ_OK : lq_session_connect(session);
    if (status == LQ_OK) {
        status = lq_prune_lock(session, &part->steps, lq_run_holder(run));
    }
    if (status != LQ_OK) {
        return status;
    }
    status = execute(run, part, &execution);
    return lq_prune_finish(session, &part->steps, execution.done, status,
                           &run->plan);
}

/* Takes the parts that migrate, or else those that delete. */
static enum lq_status take_parts(struct lq_steps_run *run, bool migrations)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < run->parts.count && status == LQ_OK; ++i) {
        struct lq_run_part *const part = lq_part_at(run, i);

        if ((part->migration != NULL) == migrations &&
            part->steps.items.count > 0) {
            lq_survey_enter(&run->survey, part->vhost.name);
            status = migrations ? take_migration(run, part)
                                : take_deletions(run, part);
            lq_session_close(&part->session);
            lq_spill_free(&part->copy.spill);
        }
    }
    lq_survey_enter(&run->survey, NULL);
    return status;
}

/* Behind a load balancer, the next answer may come from a node that lags. */
static enum lq_status compare_again(struct lq_steps_run *run)
{
    const uint64_t until = lq_now_millis() + LQ_STEP_LAG_MILLIS;

    for (;;) {
        enum lq_status status = lq_survey_again(&run->survey);

        status = status == LQ_OK ? lq_run_compare(run) : status;
        if (status != LQ_OK || lq_diff_drift(&run->drift->diff) == 0 ||
            lq_now_millis() >= until) {
            return status;
        }
        (void)poll(NULL, 0, POLL_MILLIS);
    }
}

enum lq_status lq_run_take(struct lq_steps_run *run)
{
    enum lq_status status = LQ_OK;

    if (run->apply) {
        run->apply->dropped = 0;
    }
    status = take_parts(run, true);
    if (status == LQ_OK && run->apply_steps > 0) {
        status = take_apply(run);
    }
    if (status == LQ_OK) {
        status = take_parts(run, false);
    }
    if (status == LQ_OK && run->apply) {
        status = compare_again(run);
    }
    /* LQ_INVALID would say that nothing was changed */
    return status == LQ_INVALID && has_written(run) ? LQ_REFUSED : status;
}

enum lq_status lq_run_end(struct lq_steps_run *run, enum lq_status status)
{
    struct lq_change_plan *const plan = &run->plan;
    struct lilyq_steps_report *const report = &plan->report;
    struct lq_client *const client = run->survey.client;

    if (status == LQ_OK) {
        plan->compared =
            run->apply && (!run->options->dry_run || report->steps == 0);
        plan->drift = plan->compared ? lq_run_count_drift(run) : 0;
        report->ending =
            run->options->dry_run ? LILYQ_STEPS_DRY : LILYQ_STEPS_DONE;
    } else if (status == LQ_REFUSED && report->broker && !has_written(run) &&
               !lq_client_is_stopped(client)) {
        report->ending = LILYQ_STEPS_REFUSED;
    }
    lq_array_init(&plan->copies, sizeof(struct lq_queue_copy *));
    for (size_t i = 0; i < run->parts.count; ++i) {
        struct lq_run_part *const part = lq_part_at(run, i);

        lq_session_close(&part->session);
        lq_private_copy_end(&part->copy, part->session.connection.vhost,
                            run->diags);
        for (size_t k = 0; k < part->copy.list.count; ++k) {
            lq_array_add(&plan->copies,
                         (struct lq_queue_copy **)part->copy.list.items + k,
                         run->diags->arena);
        }
    }
    lq_client_close(client);
    return status;
}
