#include "apply/job.h"

/* One check of everything, one declaration of everything managed. */
static size_t count_requests(const struct lq_job *job)
{
    const struct lq_topology *const plan = job->plan;
    const bool blind = job->report->mode == LILYQ_NO_PREFLIGHT;
    size_t count = 0;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const bool managed = lq_is_managed(plan->exchanges[i].ownership);

        count += managed && !blind ? 2 : 1;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const bool managed = lq_is_managed(lq_queue_owner(&plan->queues[i]));

        count += managed && !blind ? 2 : 1;
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        count += lq_is_managed(lq_owner(plan->bindings[i].logical));
    }
    return count;
}

void lq_apply_report_init(struct lq_apply_report *report,
                          const struct lq_topology *topology,
                          enum lilyq_apply_mode mode, struct lq_arena *arena)
{
    const size_t size = sizeof(struct lq_outcome);

    const struct lq_apply_report begun = {
        .mode = mode,
        .ending = LILYQ_ENDED_UNTOUCHED,
        .exchanges = lq_alloc_array(arena, topology->exchange_count, size),
        .queues = lq_alloc_array(arena, topology->queue_count, size),
        .bindings = lq_alloc_array(arena, topology->binding_count, size)};

    if (!arena->failed) {
        *report = begun;
    }
}

enum lq_status lq_job_check(struct lq_job *job)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_options *const options = job->options;
    struct lq_arena *const arena = job->stages.diags->arena;
    enum lq_status status = LQ_OK;

    job->stages.hooks = options->hooks;
    job->stages.max_in_flight = options->max_in_flight;
    job->stages.fail_when_blocked = options->fail_when_blocked;
    job->stages.total = count_requests(job);
    job->unseen_exchanges =
        lq_alloc_array(arena, plan->exchange_count, sizeof(bool));
    job->unseen_queues = lq_alloc_array(arena, plan->queue_count, sizeof(bool));
    job->shows_bindings = options->live != NULL;
    status = arena->failed ? LQ_NOMEM : lq_job_compare(job);
    /* a dry run says what is missing even if something else is in the way */
    if (options->mode == LILYQ_DRY_RUN && !job->stages.stopped &&
        (status == LQ_OK || status == LQ_REFUSED)) {
        status = lq_worse(status, lq_job_leave_pending(job));
    }
    return status;
}

/* Keeps a missing object from being declared, or ends that. */
static void hold_back(struct lq_outcome *outcome, bool held)
{
    if (outcome->result == (held ? LQ_NOT_DONE : LQ_PENDING)) {
        outcome->result = held ? LQ_PENDING : LQ_NOT_DONE;
    }
}

/* Holds back all that is not part of the routes; NULL: holds back nothing. */
static void hold_back_others(const struct lq_job *job,
                             const struct lq_policy_routes *routes)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        hold_back(&report->exchanges[i],
                  routes &&
                      !lq_map_get(&routes->exchanges, plan->exchanges[i].name));
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        hold_back(&report->queues[i],
                  routes && !lq_map_get(&routes->queues, plan->queues[i].name));
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        hold_back(&report->bindings[i],
                  routes && !lq_map_get(&routes->exchanges,
                                        plan->bindings[i].source));
    }
}

enum lq_status lq_job_declare_routes(struct lq_job *job,
                                     const struct lq_policy_routes *routes)
{
    enum lq_status status = LQ_OK;

    hold_back_others(job, routes);
    status = lq_job_declare(job);
    hold_back_others(job, NULL);
    return status;
}

bool lq_any_outcome(const struct lq_outcome *outcomes, size_t count,
                    enum lq_result result)
{
    for (size_t i = 0; i < count; ++i) {
        if (outcomes[i].result == result) {
            return true;
        }
    }
    return false;
}

bool lq_job_has(const struct lq_job *job, enum lq_result result)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    return lq_any_outcome(report->exchanges, plan->exchange_count, result) ||
           lq_any_outcome(report->queues, plan->queue_count, result) ||
           lq_any_outcome(report->bindings, plan->binding_count, result);
}

void lq_job_end(struct lq_job *job, enum lq_status status)
{
    const struct lilyq_hooks *const hooks = &job->options->hooks;
    struct lq_apply_report *const report = job->report;

    if (status == LQ_OK) {
        report->ending =
            report->mode == LILYQ_DRY_RUN ? LILYQ_ENDED_DRY : LILYQ_APPLIED;
        if (hooks->progress) {
            hooks->progress(hooks->data, job->stages.total, job->stages.total);
        }
        return;
    }
    report->ending = job->conflict && status == LQ_REFUSED
                         ? LILYQ_ENDED_CONFLICT
                         : LILYQ_ENDED_UNTOUCHED;
    for (enum lq_result result = 0; result < LQ_RESULT_COUNT; ++result) {
        if ((lq_is_write(result) || result == LQ_UNCERTAIN) &&
            lq_job_has(job, result)) {
            report->ending = LILYQ_ENDED_PARTLY;
        }
    }
}

enum lq_status lq_declare(struct lq_broker *broker,
                          const struct lq_topology *topology,
                          const struct lq_apply_options *options,
                          struct lq_diags *diags, struct lq_apply_report *out)
{
    struct lq_job job = {.stages = {.broker = broker, .diags = diags},
                         .options = options,
                         .plan = topology,
                         .report = out};
    enum lq_status status = LQ_OK;

    lq_apply_report_init(out, topology, options->mode, diags->arena);
    status = lq_job_check(&job);
    if (status == LQ_OK && options->mode != LILYQ_DRY_RUN) {
        status = lq_job_declare(&job);
    }
    if (status != LQ_NOMEM) {
        lq_job_end(&job, status);
    }
    return status;
}
