#include "prune/prune.h"

#include "apply/policy_guard.h"
#include "base/text.h"
#include "live/planned.h"
#include "live/status.h"
#include "migrate/replicas.h"
#include "prune/plan.h"
#include "prune/unwanted.h"
#include "transfer/depth.h"
#include "vhosts/choose.h"

/* Between readings of the result; together, the lag of the API's node. */
#define FIRST_PAUSE_MILLIS 300
#define LAST_PAUSE_MILLIS 2400

/* Observes a queue, unless it is missing or cannot be counted. */
static void list_queue(const struct lq_live *live, const char *name,
                       struct lq_map *listed, struct lq_array *depths)
{
    const struct lq_live_queue *const queue = lq_live_queue(live, name);
    const struct lq_depth depth = lq_depth_of(name);

    if (queue && queue->exclusive != LQ_LIVE_YES &&
        lq_target_of_type(queue->type) != LQ_TARGET_STREAM &&
        !lq_map_get(listed, name)) {
        (void)lq_map_keep(listed, name, listed);
        lq_array_add(depths, &depth, listed->arena);
    }
}

/*
 * Counts the messages of queues, in every state. A lower bound is enough to
 * plan and to refuse: each deletion proves its queue empty.
 */
static enum lq_status count_messages(struct lq_session *session,
                                     const struct lq_array *list)
{
    struct lq_depth *const depths = list->items;
    enum lq_status status = lq_depth_read(session, depths, list->count);

    for (size_t i = 0; i < list->count && status == LQ_OK; ++i) {
        /* such a total may be outdated */
        if (depths[i].total.value > depths[i].ready) {
            status = lq_depth_wait(session, depths, list->count, LQ_DEPTH_FRESH,
                                   LQ_DEPTH_TIMEOUT_MILLIS);
            break;
        }
    }
    for (size_t i = 0; i < list->count && status == LQ_OK; ++i) {
        struct lq_live_queue *const queue =
            lq_live_queue(&session->live, depths[i].queue);

        queue->counted = true;
        queue->messages = depths[i].total.value;
        queue->consumers = depths[i].consumers;
    }
    return lq_arena_status(session->diags->arena, status);
}

/*
 * Counts the queues that definitions may delete and, if a binding may go, those
 * whose messages may need it as dead letters.
 */
static enum lq_status count_unwanted(struct lq_steps_job *job,
                                     const struct lq_prune_case *about)
{
    const struct lq_topology *const whole = lq_whole(about->plan);
    struct lq_arena *const arena = job->diags->arena;
    struct lq_diff files;
    struct lq_diff entries;
    struct lq_array depths = {.item_size = sizeof(struct lq_depth)};
    struct lq_map listed = {.arena = arena};
    const enum lq_status status =
        lq_unwanted_find(about, arena, &files, &entries);
    bool unbinds = false;

    for (size_t i = 0; i < files.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&files, i);

        unbinds |= finding->binding != NULL;
        if (finding->resource == LQ_QUEUE ||
            (finding->binding && !finding->to_exchange)) {
            list_queue(about->live, finding->name, &listed, &depths);
        }
    }
    for (size_t i = 0; unbinds && i < whole->queue_count; ++i) {
        if (whole->queues[i].ownership != LQ_EXTERNAL) {
            list_queue(about->live, whole->queues[i].name, &listed, &depths);
        }
    }
    return status == LQ_OK ? count_messages(&job->session, &depths) : status;
}

/* Refuses to delete policies if that would remove messages, or may. */
static enum lq_status guard_policies(struct lq_steps_job *job)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_array deleted;
    struct lq_own_policies list = {.name = NULL};
    struct lq_policy_job guard = {.diags = job->diags,
                                  .client = job->session.client,
                                  .policies = &list,
                                  .deletes = true};
    enum lq_status status =
        lq_unwanted_risks(&job->document.steps, &job->session.live, arena,
                          &deleted, &guard.risks);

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
                       const struct lq_map *policies)
{
    return lq_topology_has(lq_whole(about->plan), name) ||
           (about->before && lq_topology_has(about->before, name)) ||
           lq_live_queue(about->live, name) ||
           lq_live_exchange(about->live, name) || lq_map_get(policies, name);
}

/* Checks the earlier plan and the chosen names, and finds the part to prune. */
static enum lq_status choose(const struct lq_steps_job *job,
                             const struct lq_earlier *against,
                             struct lq_prune_case *about)
{
    const struct lq_topology *const all = job->wanted->first.all;
    const struct lq_topology *const before = about->before;
    struct lq_diags *const diags = job->diags;
    const struct lq_map policies = lq_policy_index(about->live, diags->arena);
    enum lq_status status = LQ_OK;

    if (before && before->entries && !all->entries) {
        return lq_error(
            diags, NULL,
            "%s has definitions, but this command needs queue entries",
            against->name);
    }
    if (before && before->vhost && !before->portable &&
        !lq_str_equal(before->vhost, about->live->vhost)) {
        return lq_error(
            diags, &(struct lq_place){.file = against->name},
            "is planned for vhost '%s', but the connection is to '%s'",
            before->vhost, about->live->vhost);
    }
    for (const char *const *name = about->only; name && *name; ++name) {
        const struct lq_logical *logical = NULL;

        if (all->entries && !has_object(about, *name, &policies)) {
            status =
                lq_error(diags, NULL,
                         "no queue, exchange or policy is named '%s'", *name);
        } else if (!all->entries && !has_entry(before, *name)) {
            status =
                lq_worse(status, lq_find_entry(all, *name, diags, &logical));
        }
    }
    if (status == LQ_OK && all->entries && about->only) {
        about->plan = lq_part_of(all, about->only, diags->arena);
    }
    return lq_arena_status(diags->arena, status);
}

/* Plans once to know which queues matter, and once more with their figures. */
static enum lq_status plan(struct lq_steps_job *job,
                           const struct lq_prune_case *about)
{
    struct lq_diags unheard;
    struct lq_steps steps;
    struct lq_cluster cluster;
    struct lq_array depths = {.item_size = sizeof(struct lq_depth)};
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, job->diags->arena);
    status = lq_prune(about, &unheard, &steps);
    if (status != LQ_NOMEM) {
        status = lq_replicas_check(&job->session, &steps, &cluster);
    }
    for (size_t i = 0; status == LQ_OK && i < steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&steps, i);
        const struct lq_depth depth = lq_depth_of(step->name);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            lq_array_add(&depths, &depth, job->diags->arena);
        }
    }
    if (status == LQ_OK) {
        status = count_messages(&job->session, &depths);
    }
    return status == LQ_OK ? lq_prune(about, job->diags, &job->document.steps)
                           : status;
}

/* Keeps others from working on dead letters whose queue goes. Names
 * every lock that is taken. */
static enum lq_status lock(struct lq_steps_job *job)
{
    const struct lq_steps *const steps = &job->document.steps;
    const char *const holder = lq_steps_job_holder(job);
    enum lq_status status = LQ_OK;

    for (size_t i = 0; holder && i < steps->items.count &&
                       (status == LQ_OK || status == LQ_REFUSED);
         ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE &&
            step->role == LQ_ROLE_DEAD_LETTER) {
            status = lq_worse(
                status, lq_session_lock(&job->session, step->name, holder));
        }
    }
    return status;
}

/* Whether the broker has what a step has deleted. */
static bool remains(const struct lq_step *step, struct lq_binding_index *bound,
                    const struct lq_map *policies)
{
    if (step->binding) {
        return lq_binding_index_has(bound, step->binding) != LQ_LIVE_NO;
    }
    return (step->kind == LQ_STEP_DELETE_QUEUE &&
            lq_live_queue(bound->live, step->name)) ||
           (step->kind == LQ_STEP_DELETE_EXCHANGE &&
            lq_live_exchange(bound->live, step->name)) ||
           (step->kind == LQ_STEP_DELETE_POLICY &&
            lq_map_get(policies, step->name));
}

/*
 * Reads the vhost again, as a broker also confirms an unbind that removes
 * nothing. What remains is an error once lag no longer explains it.
 */
static enum lq_status verify(struct lq_steps_job *job)
{
    const struct lq_steps *const steps = &job->document.steps;
    struct lq_session *const session = &job->session;
    struct lq_arena *const arena = job->diags->arena;
    enum lq_status status = LQ_OK;

    session->figures = false;
    for (uint64_t pause = FIRST_PAUSE_MILLIS; status == LQ_OK; pause *= 2) {
        struct lq_binding_index bound = {&session->live, {.arena = arena}};
        struct lq_map policies;
        size_t left = 0;

        status = lq_session_survey(session);
        policies = lq_policy_index(&session->live, arena);
        for (size_t i = 0; status == LQ_OK && i < steps->items.count; ++i) {
            const struct lq_step *const step = lq_step_at(steps, i);

            if (!remains(step, &bound, &policies)) {
                continue;
            }
            ++left;
            if (pause > LAST_PAUSE_MILLIS) {
                (void)lq_error(
                    job->diags, NULL, "the step to %s has had no effect: %s",
                    lq_step_text(step, arena),
                    step->binding
                        ? "a client has bound it again, or the broker imported "
                          "it without 'routing_key', and deletes it only with "
                          "its queue or exchange"
                        : "somebody has declared it again");
            }
        }
        if (left == 0 || pause > LAST_PAUSE_MILLIS) {
            job->document.report.done -= left;
            return left > 0 ? LQ_REFUSED : lq_arena_status(arena, status);
        }
        status = lq_session_sleep(session, pause);
    }
    return status;
}

enum lq_status lq_prune_vhost(struct lq_steps_job *job,
                              const struct lq_prune_request *request)
{
    const struct lq_vhost *const vhost = &job->wanted->first;
    struct lq_steps_document *const document = &job->document;
    struct lq_prune_case about = {
        .plan = vhost->all->entries ? vhost->plan : vhost->all,
        .live = &job->session.live,
        .before = request->against ? request->against->plan : NULL,
        .only = request->only,
        .owns_vhost = request->owns_vhost,
        /* The dry run that found these steps has warned already. */
        .quiet = job->options->steps && !job->options->dry_run,
        .moves_letters = job->options->move_letters};
    struct lq_execution execution = {.policies = NULL};
    enum lq_status status = lq_steps_job_open(job, vhost->plan);
    bool take = false;

    /* Find what is left over, and check that no message depends on it. */
    if (status == LQ_OK) {
        status = choose(job, request->against, &about);
    }
    if (status == LQ_OK) {
        status =
            lq_live_ask_shovels(job->session.management, &job->session.live);
    }
    if (status == LQ_OK && vhost->all->entries) {
        status = count_unwanted(job, &about);
    }
    if (status == LQ_OK) {
        status = plan(job, &about);
    }
    if (status == LQ_OK) {
        status = guard_policies(job);
    }
    document->lists_all = vhost->all->entries != NULL;
    for (size_t i = 0; i < document->steps.items.count; ++i) {
        document->report.queues +=
            lq_step_at(&document->steps, i)->kind == LQ_STEP_DELETE_QUEUE;
    }
    status = lq_steps_job_review(job, status, &take);
    /* Lock, delete, and read the result. */
    if (take) {
        status = lock(job);
    }
    if (take && status == LQ_OK) {
        status = lq_steps_job_execute(job, &execution);
    }
    if (take && status == LQ_OK) {
        status = verify(job);
    }
    return lq_steps_job_close(job, status);
}
