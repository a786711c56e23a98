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

static enum lq_status prepare(struct lq_job *job)
{
    const struct lq_topology *const plan = job->plan;
    struct lq_arena *const arena = job->stages.diags->arena;

    lq_apply_report_init(job->report, plan, job->options->mode, arena);
    job->unseen_exchanges =
        lq_alloc_array(arena, plan->exchange_count, sizeof(bool));
    job->unseen_queues = lq_alloc_array(arena, plan->queue_count, sizeof(bool));
    job->shows_bindings = job->options->live != NULL;
    job->stages.total = count_requests(job);
    return lq_arena_status(arena, LQ_OK);
}

/* A dry run says what is missing even if something else is in the way. */
static enum lq_status end_dry_run(struct lq_job *job, enum lq_status status)
{
    const bool compared = status == LQ_OK || status == LQ_REFUSED;

    if (compared && !job->stages.stopped &&
        lq_job_leave_pending(job) != LQ_OK) {
        return LQ_NOMEM;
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

static enum lq_status declare_routes(struct lq_job *job)
{
    const struct lq_apply_options *const options = job->options;
    enum lq_status status = LQ_OK;

    hold_back_others(job, options->routes);
    status = lq_job_declare(job);
    hold_back_others(job, NULL);
    return status == LQ_OK ? options->after_routes(options->before_data)
                           : status;
}

static enum lq_status compare(struct lq_job *job)
{
    struct lq_diags *const diags = job->stages.diags;
    const struct lq_diags before = *diags;
    const enum lq_status status = lq_job_compare(job);

    if (job->options->checked) {
        lq_diags_rewind(diags, &before);
    }
    return status;
}

/*
 * An apply compares; sets the policies that need no new route; declares the
 * routes of the others; sets those; and declares the rest.
 */
static enum lq_status run_stages(struct lq_job *job)
{
    const struct lq_apply_options *const options = job->options;
    enum lq_status status = compare(job);

    if (options->mode == LILYQ_DRY_RUN) {
        return end_dry_run(job, status);
    }
    if (options->check_only) {
        return status;
    }
    if (status == LQ_OK && options->mode == LILYQ_PREFLIGHT &&
        options->before) {
        status = options->before(options->before_data);
    }
    if (status == LQ_OK && options->after_routes) {
        status = declare_routes(job);
    }
    return status == LQ_OK ? lq_job_declare(job) : status;
}

static bool any_written(const struct lq_outcome *outcomes, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        if (lq_is_write(outcomes[i].result) ||
            outcomes[i].result == LQ_UNCERTAIN) {
            return true;
        }
    }
    return false;
}

static enum lilyq_ending ending_of(const struct lq_job *job,
                                   enum lq_status status)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    if (status == LQ_OK) {
        return report->mode == LILYQ_DRY_RUN ? LILYQ_ENDED_DRY : LILYQ_APPLIED;
    }
    if (any_written(report->exchanges, plan->exchange_count) ||
        any_written(report->queues, plan->queue_count) ||
        any_written(report->bindings, plan->binding_count)) {
        return LILYQ_ENDED_PARTLY;
    }
    return job->conflict && status == LQ_REFUSED ? LILYQ_ENDED_CONFLICT
                                                 : LILYQ_ENDED_UNTOUCHED;
}

enum lq_status lq_apply(struct lq_broker *broker,
                        const struct lq_topology *topology,
                        const struct lq_apply_options *options,
                        struct lq_diags *diags, struct lq_apply_report *out)
{
    struct lq_job job = {
        .stages = {.broker = broker,
                   .diags = diags,
                   .hooks = options->hooks,
                   .max_in_flight = options->max_in_flight,
                   .fail_when_blocked = options->fail_when_blocked},
        .options = options,
        .plan = topology,
        .report = out,
    };
    enum lq_status status = prepare(&job);

    if (status == LQ_OK) {
        status = run_stages(&job);
    }
    if (status == LQ_NOMEM) {
        return LQ_NOMEM;
    }
    out->ending = ending_of(&job, status);
    if (status == LQ_OK && options->hooks.progress && !options->check_only) {
        options->hooks.progress(options->hooks.data, job.stages.total,
                                job.stages.total);
    }
    return status;
}
