#include "api/steps.h"

#include "api/choose.h"
#include "api/option.h"
#include "api/policy_guard.h"
#include "base/text.h"
#include "live/planned.h"
#include "live/status.h"
#include "migrate/preflight.h"
#include "migrate/prune.h"
#include "migrate/replicas.h"
#include "migrate/unwanted.h"
#include "transfer/depth.h"

/* Reads the depths, and waits for fresh ones if a total may be outdated. */
static enum lq_status read_depths(struct lq_session *session,
                                  struct lq_depth *depths, size_t count)
{
    const enum lq_status status =
        count > 0 ? lq_depth_read(session, depths, count) : LQ_OK;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (depths[i].total.value > depths[i].ready) {
            return lq_depth_wait(session, depths, count, LQ_DEPTH_FRESH,
                                 LQ_DEPTH_TIMEOUT_MILLIS);
        }
    }
    return status;
}

/*
 * Counts the messages of the queues to delete, in every state. A lower bound is
 * enough to plan and to refuse: each deletion proves its queue empty.
 */
static enum lq_status count_messages(struct lq_steps_job *job,
                                     const struct lq_steps *steps)
{
    struct lq_depth *const depths = lq_alloc_array(
        &job->run->arena, steps->items.count + 1, sizeof(*depths));
    size_t count = 0;
    enum lq_status status = LQ_OK;

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < steps->items.count; ++i) {
        if (lq_step_at(steps, i)->kind == LQ_STEP_DELETE_QUEUE) {
            depths[count++] = lq_depth_of(lq_step_at(steps, i)->name);
        }
    }
    status = read_depths(&job->session, depths, count);
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_live_queue *const queue =
            lq_live_queue(&job->session.live, depths[i].queue);

        queue->counted = true;
        queue->messages = depths[i].total.value;
        queue->consumers = depths[i].consumers;
    }
    return status;
}

/* Lists a queue that can be counted, once, as count_messages() takes it. */
static void list_queue(const struct lq_live_queue *queue, struct lq_map *listed,
                       struct lq_steps *steps)
{
    if (queue && queue->exclusive != LQ_LIVE_YES &&
        lq_target_of_type(queue->type) != LQ_TARGET_STREAM &&
        !lq_map_get(listed, queue->name)) {
        (void)lq_map_keep(listed, queue->name, listed);
        lq_steps_add(steps,
                     &(struct lq_step){.kind = LQ_STEP_DELETE_QUEUE,
                                       .name = queue->name},
                     listed->arena);
    }
}

/*
 * Counts the queues that definitions may delete and, if a binding may go, those
 * whose messages may need it as dead letters. Also finds the shovels of any
 * vhost.
 */
static enum lq_status count_unwanted(struct lq_steps_job *job,
                                     const struct lq_prune_case *about)
{
    const struct lq_topology *const whole = lq_whole(about->plan);
    struct lq_arena *const arena = &job->run->arena;
    struct lq_diff files;
    struct lq_diff entries;
    struct lq_steps steps;
    struct lq_map listed;
    struct lq_session *const session = &job->session;
    enum lq_status status = lq_unwanted_find(about, arena, &files, &entries);
    bool unbinds = false;

    lq_array_init(&steps.items, sizeof(struct lq_step));
    lq_map_init(&listed, arena);
    for (size_t i = 0; i < files.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&files, i);

        unbinds |= finding->binding != NULL;
        if (finding->resource == LQ_QUEUE ||
            (finding->binding && !finding->to_exchange)) {
            list_queue(lq_live_queue(about->live, finding->name), &listed,
                       &steps);
        }
    }
    for (size_t i = 0; unbinds && i < whole->queue_count; ++i) {
        if (lq_queue_owner(&whole->queues[i]) != LQ_EXTERNAL) {
            list_queue(lq_live_queue(about->live, whole->queues[i].name),
                       &listed, &steps);
        }
    }
    if (status == LQ_OK && steps.items.count > 0) {
        status = lq_live_ask_shovels(session->management, &session->live);
    }
    return status == LQ_OK ? count_messages(job, &steps) : status;
}

/* Refuses to delete policies if that would remove messages, or may. */
static enum lq_status guard_policies(struct lq_steps_job *job)
{
    struct lq_arena *const arena = &job->run->arena;
    struct lq_array deleted;
    struct lq_own_policies list = {.name = NULL};
    struct lq_policy_job guard = {.diags = &job->run->diags,
                                  .client = job->client,
                                  .policies = &list,
                                  .deletes = true};
    enum lq_status status = lq_unwanted_risks(&job->steps, &job->session.live,
                                              arena, &deleted, &guard.risks);

    list.list = deleted.items;
    list.count = deleted.count;
    guard.steps = lq_alloc_array(arena, list.count + 1, sizeof(*guard.steps));
    guard.outcomes =
        lq_alloc_array(arena, list.count + 1, sizeof(*guard.outcomes));
    if (lq_arena_status(arena, status) != LQ_OK) {
        return LQ_NOMEM;
    }
    status = lq_policy_guard(&guard, &job->session);
    return status == LQ_OK && guard.conflict ? LQ_REFUSED : status;
}

static bool has_entry(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; plan && i < plan->logical_count; ++i) {
        if (lq_str_equal(plan->logicals[i].entry->name, name)) {
            return true;
        }
    }
    return false;
}

/* Whether either plan, or the broker, has an object of that name. */
static bool has_object(const struct lq_prune_case *about, const char *name,
                       struct lq_arena *arena)
{
    const struct lq_map policies = lq_policy_index(about->live, arena);

    return lq_wanted_has(lq_whole(about->plan), name) ||
           (about->before && lq_wanted_has(about->before, name)) ||
           lq_live_queue(about->live, name) ||
           lq_live_exchange(about->live, name) || lq_map_get(&policies, name);
}

/* Adds an error for each chosen name that neither plan has. */
static enum lq_status check_names(struct lilyq *run,
                                  const struct lq_prune_case *about)
{
    enum lq_status status = LQ_OK;

    for (const char *const *name = about->only; name && *name; ++name) {
        const struct lq_logical *logical = NULL;

        if (run->wanted && !has_object(about, *name, &run->arena)) {
            status =
                lq_error(&run->diags, NULL,
                         "no queue, exchange or policy is named '%s'", *name);
        } else if (!run->wanted && !has_entry(about->before, *name)) {
            status = lq_worse(status, lq_session_entry(run, *name, &logical));
        }
    }
    return status;
}

/* Plans once to know which queues matter, and once more with their figures. */
static enum lq_status plan(struct lq_steps_job *job,
                           const struct lq_prune_case *about)
{
    struct lq_diags unheard;
    struct lq_steps steps;
    struct lq_cluster cluster;
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, &job->run->arena);
    status = lq_prune(about, &unheard, &steps);
    if (status != LQ_NOMEM) {
        status = lq_replicas_check(&job->session, &steps, &cluster);
    }
    if (status == LQ_OK) {
        status = count_messages(job, &steps);
    }
    return status == LQ_OK ? lq_prune(about, &job->run->diags, &job->steps)
                           : status;
}

/* Finds the two plans, and the part of them that is to be pruned. */
static enum lq_status read_case(struct lq_steps_job *job,
                                struct lq_prune_case *about)
{
    struct lilyq *const run = job->run;
    const struct lilyq_earlier *const against = job->options->against;
    enum lq_status status = LQ_OK;

    if (against) {
        status = run->wanted
                     ? lq_session_any_earlier(run, against, &about->before)
                     : lq_session_earlier(run, against, &about->before);
    }
    if (status == LQ_OK && about->before && about->before->vhost &&
        !about->before->portable &&
        !lq_str_equal(about->before->vhost, about->live->vhost)) {
        return lq_error(
            &run->diags, &(struct lq_place){.file = against->name},
            "is planned for vhost '%s', but the connection is to '%s'",
            about->before->vhost, about->live->vhost);
    }
    if (lq_option_number(run, LILYQ_OPTION_PRUNE_ONLY)) {
        about->only = job->options->queues;
    }
    about->plan = run->wanted ? run->wanted : run->topology;
    status = status == LQ_OK ? check_names(run, about) : status;
    if (status == LQ_OK && run->wanted && about->only) {
        status = lq_session_choose_part(run, about->only);
        about->plan = run->wanted;
    }
    return status;
}

static enum lq_status derive(struct lq_steps_job *job)
{
    struct lilyq *const run = job->run;
    struct lq_prune_case about = {
        .live = &job->session.live,
        .owns_vhost = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST) != 0,
        /* The dry run that found these steps has warned already. */
        .quiet = job->options->steps && !job->options->dry_run,
        .moves_letters = job->options->move_letters};
    enum lq_status status = read_case(job, &about);

    if (status == LQ_OK && run->wanted) {
        status = count_unwanted(job, &about);
    }
    if (status == LQ_OK) {
        status = plan(job, &about);
    }
    if (status == LQ_OK && run->wanted) {
        status = guard_policies(job);
    }
    for (size_t i = 0; i < job->steps.items.count; ++i) {
        job->report->queues +=
            lq_step_at(&job->steps, i)->kind == LQ_STEP_DELETE_QUEUE;
    }
    return status;
}

/* Keeps others from working on dead letters whose queue goes. */
static enum lq_status lock(struct lq_steps_job *job)
{
    const char *const actor = job->options->actor;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < job->steps.items.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = lq_step_at(&job->steps, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE &&
            step->role == LQ_ROLE_DEAD_LETTER && !job->options->no_lock) {
            status = lq_letters_lock(&job->session, step->name,
                                     actor ? actor : "lilyq");
        }
    }
    return status == LQ_OK && job->session.refused > 0 ? LQ_REFUSED : status;
}

enum lilyq_status lilyq_prune(struct lilyq *run,
                              const struct lilyq_connection *connection,
                              const struct lilyq_steps_options *options,
                              const struct lilyq_hooks *hooks,
                              struct lilyq_steps_report *out)
{
    const size_t first = run->diags.items.count;
    struct lq_steps_job job = {.run = run,
                               .command = "prune",
                               .connection = connection,
                               .options = options,
                               .hooks = hooks,
                               .report = out,
                               .derive = derive,
                               .begin = lock};
    const enum lq_status status = lq_steps_job_run(&job);

    run->steps.lists_all = run->wanted != NULL;
    return lq_session_end(run, first, status);
}
