#include "prune/vhost.h"

#include "apply/policy_guard.h"
#include "base/text.h"
#include "live/planned.h"
#include "live/status.h"
#include "prune/deletions.h"
#include "prune/links.h"
#include "prune/unwanted.h"
#include "steps/deployed.h"
#include "steps/replicas.h"
#include "transfer/depth.h"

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

enum lq_status lq_prune_guard_policies(struct lq_session *session,
                                       const struct lq_steps *steps,
                                       bool of_operator)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_array deleted;
    struct lq_own_policies list = {.name = NULL};
    struct lq_policy_job guard = {.diags = session->diags,
                                  .client = session->client,
                                  .policies = &list,
                                  .deletes = true};
    enum lq_status status = lq_unwanted_risks(
        steps, of_operator, &session->live, arena, &deleted, &guard.risks);

    list.list = deleted.items;
    list.count = deleted.count;
    guard.steps = lq_alloc_array(arena, list.count + 1, sizeof(*guard.steps));
    guard.outcomes =
        lq_alloc_array(arena, list.count + 1, sizeof(*guard.outcomes));
    if (lq_arena_status(arena, status) != LQ_OK) {
        return LQ_NOMEM;
    }
    status = list.count > 0 ? lq_policy_require_tag(&guard) : LQ_OK;
    if (status == LQ_OK) {
        status = lq_policy_guard(&guard, session->control ? session : NULL);
    }
    return status == LQ_OK && guard.conflict ? LQ_REFUSED : status;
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

enum lq_status lq_prune_vhost_plan(struct lq_steps_job *job,
                                   const struct lq_prune_case *about)
{
    struct lq_session *const session = &job->session;
    const struct lq_steps *const steps = &job->document.steps;
    enum lq_status status =
        lq_live_ask_shovels(session->management, &session->live);

    if (status == LQ_OK && about->earlier_steps) {
        status = lq_live_take_steps(&session->live, about->earlier_steps);
    }
    if (status == LQ_OK && about->plan->entries) {
        status = count_unwanted(job, about);
    }
    status = status == LQ_OK ? plan(job, about) : status;
    status = status == LQ_OK ? lq_prune_guard_links(session, steps) : status;
    return status == LQ_OK ? lq_prune_guard_policies(session, steps, false)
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
                    const struct lq_map *policies,
                    const struct lq_records *records)
{
    if (step->record) {
        return lq_map_get(&records->by_id, step->record->id);
    }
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

/* A broker also confirms an unbind that removes nothing. */
enum lq_status lq_prune_verify(struct lq_steps_job *job,
                               const struct lq_steps *steps)
{
    struct lq_session *const session = &job->session;
    struct lq_arena *const arena = job->diags->arena;
    enum lq_status status = LQ_OK;

    session->figures = false;
    for (uint64_t pause = FIRST_PAUSE_MILLIS; status == LQ_OK; pause *= 2) {
        struct lq_binding_index bound = {&session->live, {.arena = arena}};
        struct lq_map policies;
        struct lq_records records = {.shown = 0};
        size_t left = 0;

        status = session->control ? lq_session_survey(session)
                                  : lq_records_fetch(session->management,
                                                     job->diags, &records);
        policies = lq_policy_index(&session->live, arena);
        lq_buffer_init(&job->document.deleted, arena);
        for (size_t i = 0; i < steps->items.count; ++i) {
            const struct lq_step *const step = lq_step_at(steps, i);

            if (status != LQ_OK ||
                !remains(step, &bound, &policies, &records)) {
                lq_deletions_add(&job->document.deleted, step, true);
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
                        : "somebody has created it again");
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

enum lq_status lq_prune_vhost_execute(struct lq_steps_job *job)
{
    struct lq_execution execution = {.policies = NULL};
    enum lq_status status = lock(job);

    if (status != LQ_OK) {
        return status;
    }
    status = lq_steps_job_execute(job, &execution);
    if (status == LQ_OK) {
        return lq_prune_verify(job, &job->document.steps);
    }
    lq_deletions_add_stopped(&job->document.deleted, &job->document.steps,
                             execution.done);
    return status;
}
