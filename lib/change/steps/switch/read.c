/* One reading of the broker for a switch. It changes nothing there. */
#include "change/steps/switch/run.h"

#include "change/steps/closing.h"
#include "change/steps/overflow.h"
#include "change/steps/switch/resume.h"
#include "core/base/clock.h"
#include "messages/transfer/poll.h"

#include <stdlib.h>

#define LARGEST_MESSAGE_BYTES (16 << 20) /* the default since RabbitMQ 4.0 */
/* For the broker to read all that an alarm has blocked. */
#define BURST_MILLIS 2000
#define WORK_MILLIS 3000 /* until a consumer with work is asked about again */

/* The temporary queue of a queue that has consumers. */
static const char *waiting_queue(const struct lq_stage *stage, size_t index)
{
    const struct lq_step *const step = &stage->steps[index];

    return step->replaced->handover ? step->partner : NULL;
}

/* Whether an old queue is unbound, and not yet replaced. */
static bool is_draining(const struct lq_queue_run *queue)
{
    return queue->provable_at > 0 && !queue->is_replaced;
}

static const char *waiting_for_old(const struct lq_stage *stage, size_t index)
{
    return is_draining(lq_run_at(stage, index)) ? waiting_queue(stage, index)
                                                : NULL;
}

/* As lq_count_waiting(), for the temporary queues that `pick` names. */
static enum lq_status count_waiting(const struct lq_stage *stage,
                                    lq_pick_fn *pick)
{
    struct lq_queue_stats *stats = NULL;
    const enum lq_status status = lq_count_stage(stage, pick, &stats);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage->steps[i];
        struct lq_queue_run *const queue = lq_run_at(stage, i);

        if (!pick(stage, i)) {
            continue;
        }
        if (stats[i].ready < queue->waiting) {
            lq_warn_of_expiry(stage->execution, step->name);
        }
        if (stats[i].ready == 0 || (queue->waiting_since == 0 &&
                                    !step->replaced->live[LQ_TEMPORARY])) {
            queue->waiting_since = lq_now_millis();
        }
        queue->waiting = stats[i].ready;
    }
    return status;
}

enum lq_status lq_count_waiting(const struct lq_stage *stage)
{
    return count_waiting(stage, waiting_queue);
}

const char *lq_unreplaced_queue(const struct lq_stage *stage, size_t index)
{
    return lq_run_at(stage, index)->is_replaced ? NULL
                                                : stage->steps[index].name;
}

enum lq_status lq_read_depths(const struct lq_stage *stage)
{
    struct lq_depth *const depths = malloc(stage->count * sizeof(*depths));

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        if (!lq_run_at(stage, i)->observed) {
            lq_observe_again(stage->execution, stage->steps[i].name);
        }
        depths[i] = lq_run_at(stage, i)->depth;
    }
    const enum lq_status status =
        lq_depth_read(stage->execution->session, depths, stage->count);
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const queue = lq_run_at(stage, i);

        if (depths[i].total.value < queue->depth.total.value) {
            queue->shrank_at = lq_now_millis();
        }
        queue->depth = depths[i];
    }
    free(depths);
    return status;
}

void lq_await_again(struct lq_execution *execution, const struct lq_step *step)
{
    struct lq_queue_run *const queue = lq_queue_run_of(execution, step->name);
    const struct lq_depth from_now = lq_depth_of(step->name);

    queue->provable_at =
        lq_depth_empty_at(&from_now, !step->replaced->former.quorum);
    queue->was_emptied = false;
}

/* Whether an old queue may drop the messages that a closing gives back. */
static bool drops_requeued(const struct lq_replaced *item,
                           const struct lq_depth *depth)
{
    const struct lq_queue_limits *const limits = &item->former;
    const struct lq_queue_facts facts = {.planned = item->restored,
                                         .in_force = limits->in_force};

    if (depth->consumers == 0 || depth->empty) {
        return false;
    }
    return (item->restored && item->restored->auto_delete) ||
           (limits->drops_head &&
            depth->total.value >
                lq_min(limits->messages,
                       limits->bytes / LARGEST_MESSAGE_BYTES)) ||
           (!lq_setting_of(&facts, "x-dead-letter-exchange").text &&
            (limits->ttl_millis != LQ_UNLIMITED ||
             limits->deliveries < LQ_SAFE_DELIVERIES));
}

/*
 * Adds an unbound old queue to the backlog. A client that keeps binding it
 * would never let it stay empty. But once it was empty, it gets only what its
 * temporary queue gets too, or what comes by name. If it has no consumer,
 * lilyq moves the ready messages before the deletion, and sees which it is.
 */
static void add_to_backlog(struct lq_switch_run *run,
                           const struct lq_step *step,
                           struct lq_switch_reading *out)
{
    struct lq_switch_backlog *const backlog = &out->backlog;
    struct lq_queue_run *const queue =
        lq_queue_run_of(run->execution, step->name);
    const struct lq_depth *const depth = &queue->depth;
    const bool has_workers = depth->consumers > 0 || step->replaced->is_polled;

    if (depth->ready > 0 || !has_workers || queue->waiting == 0) {
        queue->idle_since = 0;
    } else if (queue->idle_since == 0) {
        queue->idle_since = lq_now_millis();
    }
    queue->was_emptied |=
        depth->empty || (depth->total.known && depth->total.value == 0 &&
                         out->now >= queue->provable_at);
    if (depth->empty || (queue->was_emptied && depth->consumers == 0 &&
                         depth->total.known && depth->total.value > 0 &&
                         depth->unacked.value + depth->held.value == 0)) {
        return;
    }
    if (backlog->is_empty || depth->total.value >= backlog->left) {
        run->fullest = depth;
        backlog->has_consumers = has_workers;
    }
    backlog->is_empty = false;
    backlog->left += depth->total.value;
    backlog->has_ready |= depth->ready > 0 && !queue->was_fed;
    backlog->has_held |= depth->fresh && depth->held.value > 0;
    backlog->has_quorum |= !depth->classic;
    backlog->is_inherited |= step->replaced->live[LQ_TEMPORARY] != NULL;
}

/* Whether a consumer has had nothing to do for `millis` while messages wait. */
static enum lq_status find_starved(const struct lq_stage *all, uint64_t millis,
                                   bool *out)
{
    const uint64_t now = lq_now_millis();
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < all->count && status == LQ_OK && !*out; ++i) {
        struct lq_queue_run *const queue = lq_run_at(all, i);
        bool have_work = false;

        if (queue->idle_since == 0 || now < queue->idle_since + millis) {
            continue;
        }
        /* a large prefetch lasts long after the last ready message */
        if (queue->depth.unacked.value >= queue->depth.consumers) {
            status = lq_consumers_have_work(
                all->execution->session, all->steps[i].name,
                now < queue->shrank_at + millis, &have_work);
        }
        queue->idle_since =
            have_work ? now - millis + WORK_MILLIS : queue->idle_since;
        *out = !have_work;
    }
    return status;
}

/* Gives lq_watch_overflow() the depth of a queue that was just read. */
static void watch_depth(const struct lq_switch_run *run,
                        const struct lq_step *step,
                        const struct lq_queue_limits *limits)
{
    const struct lq_depth *const depth =
        &lq_queue_run_of(run->execution, step->name)->depth;

    (void)lq_watch_overflow(
        run->execution, step->name, limits,
        (struct lq_queue_stats){true, depth->ready, depth->consumers});
}

static enum lq_status read_backlog(struct lq_switch_run *run,
                                   struct lq_switch_reading *out)
{
    const struct lq_stage stage = lq_switch_stage(run);
    const struct lq_stage all = lq_switch_queues(run);
    const struct lq_switch *const present = &run->present;
    struct lq_switch_backlog *const backlog = &out->backlog;

    if (out->listed == LQ_SWITCH_UNBINDING || !out->is_free) {
        return LQ_OK; /* it would not be looked at */
    }
    for (size_t i = 0; i < stage.count; ++i) {
        struct lq_queue_run *const queue = lq_run_at(&stage, i);

        if (queue->provable_at == 0) {
            lq_await_again(run->execution, &stage.steps[i]);
        }
        /* messages by name are expected until the watch within a hold */
        queue->accepts_by_name =
            stage.steps[i].replaced->gets_rejects_by_name ||
            (present->options.holds_publishers &&
             !(out->held_at > 0 && present->has_watched));
    }
    enum lq_status status = lq_read_depths(&all);

    status = status == LQ_OK ? count_waiting(&all, waiting_for_old) : status;
    backlog->is_empty = true;
    for (size_t i = 0; i < all.count && status == LQ_OK; ++i) {
        struct lq_queue_run *const queue = lq_run_at(&all, i);

        backlog->could_drop |=
            drops_requeued(all.steps[i].replaced, &queue->depth);
        if (out->may_burst && queue->depth.consumers > 0) {
            watch_depth(run, &all.steps[i], &all.steps[i].replaced->former);
        }
        if (is_draining(queue)) {
            add_to_backlog(run, &all.steps[i], out);
            status =
                lq_check_delayed(run->execution, &all.steps[i], &queue->depth);
        } else {
            queue->idle_since = 0;
        }
    }
    /* an attempt that keeps failing starves consumers too */
    return status == LQ_OK && (!backlog->is_empty || present->failed_at > 0)
               ? find_starved(&all, lq_switch_idle_millis(present, backlog),
                              &backlog->is_starved)
               : status;
}

void lq_forget_depths(const struct lq_switch_run *run)
{
    const struct lq_stage stage = lq_switch_stage(run);

    for (size_t i = 0; i < stage.count; ++i) {
        lq_observe_again(run->execution, stage.steps[i].name);
        lq_await_again(run->execution, &stage.steps[i]);
    }
}

/* Whether the broker still counts a consumer of a queue that is to go. */
static enum lq_status read_closed(struct lq_switch_run *run,
                                  struct lq_switch_reading *out)
{
    const struct lq_stage stage = lq_switch_stage(run);
    struct lq_queue_stats *stats = NULL;

    if (run->attempt.order != LQ_CLOSE_THEN_DELETE) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_count_stage(&stage, lq_unreplaced_queue, &stats);

    for (size_t i = 0; i < stage.count && status == LQ_OK; ++i) {
        out->has_consumer |= stats[i].consumers > 0;
    }
    return status;
}

static const char *own_queue(const struct lq_stage *stage, size_t index)
{
    return stage->steps[index].name;
}

/* The limits of the queue that the switch is putting in service. */
static const struct lq_queue_limits *limits_of(const struct lq_step *step)
{
    return lq_goes_back(step) ? &step->replaced->former
                              : &step->replaced->limits[LQ_ORIGINAL];
}

bool lq_switch_is_bounded(const struct lq_switch_run *run)
{
    const struct lq_stage all = lq_switch_queues(run);
    bool is_bounded = false;

    for (size_t i = 0; i < all.count; ++i) {
        is_bounded |= lq_has_trial(all.steps[i].replaced) &&
                      lq_is_tightly_bounded(limits_of(&all.steps[i]));
    }
    return is_bounded && run->present.options.holds_publishers;
}

/* Counts the queues that wait for their consumers. */
static enum lq_status read_consumed(struct lq_switch_run *run,
                                    struct lq_switch_reading *out)
{
    const struct lq_stage all = lq_switch_queues(run);
    struct lq_queue_stats *counts = NULL;
    const enum lq_status status = lq_count_stage(&all, own_queue, &counts);

    out->is_switched = false;
    /* after a failure, the queues without a count pass for missing */
    for (size_t i = 0; i < all.count && counts; ++i) {
        const struct lq_step *const step = &all.steps[i];
        const struct lq_queue_stats stats = counts[i];

        out->is_switched |=
            !stats.exists || lq_is_switched(step, lq_run_at(&all, i));
        out->lacks_queue |= !stats.exists;
        if (lq_has_trial(step->replaced)) {
            out->is_filling |= lq_watch_overflow(run->execution, step->name,
                                                 limits_of(step), stats);
        }
        if (!stats.exists ||
            (lq_has_trial(step->replaced) && stats.consumers == 0)) {
            out->lacks_consumer = true;
            run->suspect = step->name;
        }
    }
    return status == LQ_OK && out->is_alarm && out->lacks_consumer
               ? lq_is_client_blocked(run->execution->session,
                                      &run->handover->closed,
                                      &out->holds_consumer)
               : status;
}

static enum lq_status read_trial(struct lq_switch_run *run,
                                 struct lq_switch_reading *out)
{
    const enum lq_status status = read_consumed(run, out);

    run->deserted = run->suspect;
    run->lacked_queue = out->lacks_queue && out->stop;
    run->was_filling = out->is_filling;
    return status == LQ_OK
               ? lq_count_waiting((struct lq_stage[]){lq_switch_queues(run)})
               : status;
}

/* Publishers that an alarm has blocked send all that they have at once. */
static enum lq_status read_release(struct lq_switch_run *run,
                                   struct lq_switch_reading *out)
{
    return out->may_burst || (out->is_bounded &&
                              run->execution->hold.state != LQ_HOLD_OFF)
               ? read_consumed(run, out)
               : LQ_OK;
}

static enum lq_status read_way_back(struct lq_switch_run *run,
                                    struct lq_switch_reading *out)
{
    const struct lq_stage stage = lq_switch_stage(run);
    const enum lq_status status = lq_read_depths(&stage);

    for (size_t i = 0; i < stage.count; ++i) {
        const struct lq_step *const step = &stage.steps[i];
        const struct lq_depth *const depth = &lq_run_at(&stage, i)->depth;

        out->backlog.has_ready |= depth->consumers > 0 && depth->ready > 0;
        if (lq_has_trial(step->replaced) &&
            !lq_run_at(&stage, i)->is_replaced) {
            watch_depth(run, step, &step->replaced->limits[LQ_ORIGINAL]);
        }
    }
    return status;
}

/* The state that takes the next listed step. */
static enum lq_switch_state listed_state(const struct lq_switch_run *run)
{
    static const enum lq_switch_state takers[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DRAIN] = LQ_SWITCH_DRAINING,
        [LQ_STEP_DELETE_QUEUE] = LQ_SWITCH_REPLACING,
        [LQ_STEP_DECLARE_QUEUE] = LQ_SWITCH_DECLARING,
        [LQ_STEP_ATTACH] = LQ_SWITCH_ON_TRIAL,
        [LQ_STEP_MOVE] = LQ_SWITCH_REFILLING};

    if (run->next == run->end) {
        return LQ_SWITCH_DONE;
    }
    const struct lq_step *const step =
        lq_step_at(run->execution->steps, run->next);
    const bool is_temporary = lq_is_temporary(step->name);

    if (step->binding) {
        return is_temporary == (step->kind == LQ_STEP_BIND)
                   ? LQ_SWITCH_UNBINDING
                   : LQ_SWITCH_REFILLING;
    }
    return takers[step->kind];
}

/* What the run knows without asking the broker. */
static void recall(const struct lq_switch_run *run,
                   struct lq_switch_reading *out)
{
    const struct lq_stage all = lq_switch_queues(run);
    const struct lq_hold *const hold = &run->execution->hold;

    out->result = run->result;
    out->acted_at = run->acted_at;
    out->has_paused_move = run->has_paused_move;
    out->found = lq_switch_state_in(run->handover);
    out->listed = listed_state(run);
    out->backlog.idle_since = out->now;
    out->default_exchange_is_used = run->default_exchange_is_used;
    out->has_put_back = run->back.items.count > 0 && run->attempt.replaced > 0;
    out->is_switched = run->attempt.deleted > 0;
    out->trial_began_at = run->handover->closed.trial_began_at;
    out->is_bounded = lq_switch_is_bounded(run);
    /* the consumers were gone before the closing, so the command stops them */
    out->holds_consumer = run->handover->closed.clients.count == 0;
    out->may_burst = out->is_bounded && hold->was_alarm &&
                     (hold->state == LQ_HOLD_RELEASING ||
                      out->now < out->released_at + BURST_MILLIS);
    /* a stop waits for the burst, or nobody would say that it overflowed */
    out->stop &= !out->may_burst && !(out->is_bounded && out->is_alarm &&
                                      run->present.state == LQ_SWITCH_ON_TRIAL);
    out->is_back = true;
    for (size_t i = 0; i < run->back.items.count; ++i) {
        out->is_back &=
            lq_queue_run_of(run->execution, lq_step_at(&run->back, i)->name)
                ->is_replaced;
    }
    for (size_t i = 0; i < all.count; ++i) {
        const struct lq_queue_run *const queue = lq_run_at(&all, i);
        const struct lq_queue_run *const temporary =
            lq_queue_run_of(run->execution, all.steps[i].partner);

        out->has_moved_by_name |= queue->by_name > 0;
        out->saved_at =
            lq_max(lq_max(out->saved_at, queue->saved_at), temporary->saved_at);
        out->is_switched |= lq_is_switched(&all.steps[i], queue);
        if (queue->idle_since > 0) {
            out->backlog.idle_since =
                lq_min(out->backlog.idle_since, queue->idle_since);
        }
    }
}

enum lq_status lq_switch_read(struct lq_switch_run *run,
                              struct lq_switch_reading *out)
{
    static enum lq_status (*const readers[LQ_SWITCH_STATE_COUNT])(
        struct lq_switch_run * run, struct lq_switch_reading * out) = {
        [LQ_SWITCH_DRAINING] = read_backlog,
        [LQ_SWITCH_FEEDING] = read_backlog,
        [LQ_SWITCH_HOLDING] = read_backlog,
        [LQ_SWITCH_DETACHING] = read_closed,
        [LQ_SWITCH_ON_TRIAL] = read_trial,
        [LQ_SWITCH_REFILLING] = read_release,
        [LQ_SWITCH_BACK_UNBINDING] = read_way_back,
        [LQ_SWITCH_BACK_HOLDING] = read_way_back,
        [LQ_SWITCH_BACK_DETACHING] = read_closed,
        [LQ_SWITCH_BACK_DECLARING] = read_release};
    const enum lq_switch_state state = run->present.state;
    struct lq_scratch_arena scratch;

    recall(run, out);
    /* nothing that the broker shows would change the decision */
    if (out->result == LQ_SWITCH_FAILED ||
        (out->stop && lq_switch_has(state, LQ_SWITCH_MAY_STOP))) {
        return LQ_OK;
    }
    if (run->watcher) {
        return lq_watch_read(run, out);
    }
    if (state == LQ_SWITCH_STARTING_HOLD) {
        lq_forget_depths(run);
    }
    if (!readers[state]) {
        return LQ_OK;
    }
    lq_scratch_enter(&scratch, run->execution->session);
    return lq_scratch_leave(&scratch, readers[state](run, out));
}
