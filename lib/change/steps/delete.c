/* The stage that deletes queues. */
#include "change/steps/stage.h"

#include "broker/read/cluster.h"
#include "change/steps/by_name.h"
#include "change/steps/demand.h"
#include "change/steps/exchange.h"
#include "change/steps/hold_stage.h"
#include "change/steps/leader.h"
#include "change/steps/temporary.h"
#include "core/base/clock.h"

#include <string.h>

/* Queues that are deleted on one reading of the bindings. */
#define DELETIONS_PER_GUARD 64
/* Fewer deletions are not worth a reading of their own. */
#define LEAST_GROUP ((size_t)8)
/* Queues that are replaced during one hold; more would make it long. */
#define QUEUES_PER_HOLD 32

struct lq_deletion lq_queue_deletion(const struct lq_execution *execution,
                                     const struct lq_step *step)
{
    return (struct lq_deletion){
        .depth = &lq_queue_run_of(execution, step->name)->depth,
        .replacement = step->kind == LQ_STEP_ATTACH ? step->replaced->restored
                                                    : step->replacement,
        .node = step->node};
}

void lq_note_deletions(struct lq_execution *execution,
                       const struct lq_deletion *deletions, size_t count)
{
    for (const struct lq_deletion *at = deletions; at < deletions + count;
         ++at) {
        struct lq_queue_run *const run =
            lq_queue_run_of(execution, at->depth->queue);

        run->deleted = at->deleted      ? LQ_DELETED
                       : at->is_missing ? LQ_MAYBE_DELETED
                                        : LQ_NOT_DELETED;
        run->is_replaced = at->replaced_at > 0;
        if (run->is_replaced && lq_queue_is_quorum(at->replacement)) {
            run->saved_at = at->replaced_at + LQ_QUORUM_SAVE_MILLIS;
        }
        if (at->unverified) {
            execution->unverified = at->replacement;
        }
    }
}

enum lq_deleted lq_execution_deleted(const struct lq_execution *execution,
                                     const char *queue)
{
    const struct lq_queue_run *const run = lq_queue_run_of(execution, queue);

    return run ? run->deleted : LQ_NOT_DELETED;
}

/* Each goes before its queue, by which alone a later run would find it. */
static enum lq_status
delete_transfer_exchanges(const struct lq_stage *stage,
                          const struct lq_deletion *deletions)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_exchange exchanges[DELETIONS_PER_GUARD];
    struct lq_request requests[DELETIONS_PER_GUARD];
    struct lq_demand demand = {.requests = requests, .in_order = true};

    for (size_t i = 0; i < stage->count; ++i) {
        exchanges[i] = (struct lq_exchange){
            .name = lq_transfer_exchange_name(stage->steps[i].name,
                                              session->diags->arena)};
        if (!deletions[i].replacement &&
            (lq_run_at(stage, i)->has_exchange ||
             lq_live_exchange(&session->live, exchanges[i].name))) {
            requests[demand.count++] = (struct lq_request){
                LQ_DELETE_EXCHANGE, {.exchange = &exchanges[i]}};
        }
    }
    return demand.count > 0 ? lq_demand(session, &demand) : LQ_OK;
}

static bool is_held(const struct lq_stage *stage)
{
    return stage->execution->hold.command && stage->steps->replacement;
}

/* At most DELETIONS_PER_GUARD queues. */
static enum lq_status delete_guarded(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_deletion deletions[DELETIONS_PER_GUARD];
    enum lq_status status = lq_guard_bindings(stage);

    for (size_t i = 0; i < stage->count; ++i) {
        deletions[i] = lq_queue_deletion(stage->execution, &stage->steps[i]);
    }
    if (status == LQ_OK) {
        status = delete_transfer_exchanges(stage, deletions);
    }
    if (status != LQ_OK) {
        return status;
    }
    status = lq_deletions_prepare(session, deletions, stage->count);
    if (status == LQ_OK) {
        status =
            is_held(stage)
                ? lq_hold_replace(&stage->execution->hold, session, deletions,
                                  stage->count, LQ_REPLACED_TOGETHER)
                : lq_deletions_take(session, deletions, stage->count,
                                    LQ_REPLACED_TOGETHER);
    }
    lq_note_deletions(stage->execution, deletions, stage->count);
    return status;
}

static const char *quorum_queue(const struct lq_stage *stage, size_t index)
{
    const struct lq_step *const step = &stage->steps[index];

    return step->type == LQ_QUORUM ? step->name : NULL;
}

/* A quorum queue without a leader may report that it is empty. */
enum lq_status lq_check_leaders(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    const char **const queues =
        lq_alloc_array(session->diags->arena, stage->count, sizeof(*queues));
    struct lq_queue_stats *stats = NULL;
    const enum lq_status status =
        queues ? lq_count_stage(stage, quorum_queue, &stats) : LQ_NOMEM;
    size_t count = 0;

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        /* the check consumes, which would cost a late message a delivery */
        if (stats[i].exists && !lq_stats_are_proven(&stats[i])) {
            queues[count++] = stage->steps[i].name;
        }
    }
    return status == LQ_OK ? lq_leader_check(session, queues, count) : status;
}

static enum lq_status delete_when_empty(const struct lq_stage *stage)
{
    enum lq_status status = lq_check_leaders(stage);

    if (status == LQ_OK) {
        status = lq_wait_until_empty(stage);
    }
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        if (stage->steps[i].replaced && lq_is_temporary(stage->steps[i].name)) {
            status = lq_count_returned(stage->execution, &stage->steps[i]);
        }
    }
    for (size_t i = 0; i < stage->count && status == LQ_OK;
         i += DELETIONS_PER_GUARD) {
        status = delete_guarded(&(struct lq_stage){
            stage->execution, stage->steps + i,
            lq_min_size(stage->count - i, DELETIONS_PER_GUARD)});
    }
    return status;
}

/*
 * During a hold: moves the steps whose queues are proven empty to the front,
 * and counts them in `*empty`. Refuses if a queue gets a message.
 */
static enum lq_status find_empty(struct lq_execution *execution,
                                 struct lq_step *steps, size_t count,
                                 size_t *empty)
{
    struct lq_session *const session = execution->session;
    struct lq_depth before[QUEUES_PER_HOLD];
    struct lq_depth depths[QUEUES_PER_HOLD];

    for (size_t i = 0; i < count; ++i) {
        before[i] = lq_queue_run_of(execution, steps[i].name)->depth;
    }
    enum lq_status status = lq_depth_read(session, before, count);
    memcpy(depths, before, count * sizeof(*depths));
    if (status == LQ_OK) {
        status = lq_depth_wait(session, depths, count, LQ_DEPTH_DECIDED);
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        const struct lq_step step = steps[i];

        lq_queue_run_of(execution, step.name)->depth = depths[i];
        if (depths[i].ready > before[i].ready) {
            status = lq_refuse_unheld(execution, step.name);
        } else if (depths[i].empty) {
            steps[i] = steps[*empty];
            steps[(*empty)++] = step;
        }
    }
    return status;
}

/*
 * Replaces those of the queues that one hold finds empty; they are the first
 * `*done` steps afterwards.
 */
static enum lq_status replace_empty(struct lq_execution *execution,
                                    struct lq_step *steps, size_t count,
                                    size_t *done)
{
    struct lq_session *const session = execution->session;
    struct lq_stage stage = {execution, steps, count};
    enum lq_status status = lq_check_leaders(&stage);

    status = status == LQ_OK ? lq_wait_until_empty(&stage) : status;
    status = status == LQ_OK ? lq_move_until_held(&stage) : status;
    status =
        status == LQ_OK ? find_empty(execution, steps, count, done) : status;
    /* if none is empty, the deletion of the first says what it holds */
    stage.count = *done = *done > 0 ? *done : 1;
    lq_hold_defer_stop(&execution->hold, session);
    status = status == LQ_OK ? delete_guarded(&stage) : status;
    return lq_worse(status, lq_hold_end(&execution->hold, session));
}

/* Replaces the queues of a stage, with as many holds as they need. */
static enum lq_status delete_held(const struct lq_stage *stage)
{
    /* the order of the steps within a stage means nothing */
    struct lq_step *const all = stage->execution->steps->items.items;
    struct lq_step *const steps = all + (stage->steps - all);
    enum lq_status status = LQ_OK;

    for (size_t first = 0; first < stage->count && status == LQ_OK;) {
        size_t done = 0;

        status = replace_empty(
            stage->execution, steps + first,
            lq_min_size(stage->count - first, QUEUES_PER_HOLD), &done);
        first += done;
    }
    return status;
}

/*
 * How many queues from `first` on to delete next: all that can be proven empty
 * by now. Their new queues are then saved while the other proofs go on.
 */
static size_t next_group(const struct lq_stage *stage, size_t first)
{
    for (size_t i = first; i < stage->count; ++i) {
        /* its proof begins with its group, and would make a second wait */
        if (!lq_run_at(stage, i)->observed) {
            return stage->count - first;
        }
    }
    for (size_t end = first + LEAST_GROUP;
         end + LEAST_GROUP <= stage->count && !stage->execution->rollback;
         end += LEAST_GROUP) {
        const size_t last = end + LEAST_GROUP - 1;
        const struct lq_queue_run *const run = lq_run_at(stage, last);

        if (!run->depth.empty &&
            lq_depth_empty_at(&run->depth, stage->steps[last].type !=
                                               LQ_QUORUM) > lq_now_millis()) {
            return end - first;
        }
    }
    return stage->count - first;
}

enum lq_status lq_delete_stage(const struct lq_stage *stage)
{
    enum lq_status status = LQ_OK;

    if (is_held(stage)) {
        return delete_held(stage);
    }
    for (size_t first = 0; first < stage->count && status == LQ_OK;) {
        const struct lq_stage group = {stage->execution, stage->steps + first,
                                       next_group(stage, first)};

        status = delete_when_empty(&group);
        first += group.count;
    }
    return status;
}
