/*
 * One attempt to replace the queues of a switch, or to put the former queues
 * back. A client that is back before the deletion obstructs it: see
 * lq_session_busy().
 */
#include "change/steps/switch/run.h"

#include "change/steps/aside.h"
#include "change/steps/closing.h"
#include "change/steps/closing_keys.h"
#include "change/steps/default_type.h"
#include "change/steps/demand.h"
#include "core/base/clock.h"

#define PUT_BACK_TRIES 10 /* in one attempt */

static bool goes_back(const struct lq_switch_run *run)
{
    return lq_switch_has(run->present.state, LQ_SWITCH_GOES_BACK);
}

/* Finds the connections that consume the queues, if the API shows all. */
static enum lq_status find_connections(const struct lq_stage *stage,
                                       struct lq_consumers *out)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_map queues = {.arena = session->diags->arena};
    enum lq_status status = lq_consumers_list(session, out);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        struct lq_queue_run *const queue = lq_run_at(stage, i);
        const struct lq_step *const step = &stage->steps[i];
        const uint64_t listed = lq_consumers_of(out, step->name);

        if (queue->is_replaced || queue->depth.consumers == 0) {
            continue;
        }
        lq_map_keep(&queues, step->name, step->replaced);
        /* the review has not announced its closing, and no trial would follow
         */
        if (step->kind != LQ_STEP_ATTACH && !lq_has_trial(step->replaced)) {
            status = lq_session_busy(session,
                                     "queue '%s' has got a consumer during the "
                                     "run: repeat the command",
                                     step->name);
        } else if (listed < queue->depth.consumers) {
            status = lq_session_busy(session, LQ_UNLISTED_TEXT, step->name);
        } else {
            queue->consumers = lq_max(queue->consumers,
                                      lq_hides_standby(step->replaced->restored)
                                          ? listed
                                          : queue->depth.consumers);
        }
    }
    status = status == LQ_OK ? lq_closings_find(session, &queues, out) : status;
    return status == LQ_OK && *session->busy ? LQ_REFUSED : status;
}

/* Whether a hold has raised an alarm, which blocks lilyq's moves too. */
static enum lq_status is_blocked(struct lq_execution *execution, bool *out)
{
    *out = false;
    return execution->hold.state == LQ_HOLD_ON
               ? lq_hold_is_alarm(execution->session, out)
               : LQ_OK;
}

/* Refuses a closing whose messages an alarm would strand or drop. */
static enum lq_status check_alarm(const struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    const struct lq_array *const closings = &run->attempt.consumers.closings;
    bool blocked = false;
    enum lq_status status = is_blocked(run->execution, &blocked);

    if (blocked && run->present.closes_busy) {
        lq_session_refuse(
            session,
            "'--close-busy' must move the messages that the consumers of queue "
            "'%s' hold, which the alarm of '--hold-publishers' blocks",
            run->fullest->queue);
        lq_way_out(session->diags, "let the consumers finish");
        lq_way_out(session->diags, "hold the publishers without an alarm");
        return LQ_REFUSED;
    }
    for (size_t i = 0; i < closings->count && blocked; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);

        if (closing->publishes == LQ_PUBLISHES_UNCONFIRMED ||
            closing->publishes == LQ_PUBLISHES_UNKNOWN) {
            status = lq_session_refuse(
                session,
                "%s %s without confirms, and closing it would drop what the "
                "alarm of '--hold-publishers' has kept waiting",
                closing->text,
                closing->publishes == LQ_PUBLISHES_UNKNOWN ? "may also publish"
                                                           : "also publishes");
            lq_way_out(session->diags, "%s",
                       closing->publishes == LQ_PUBLISHES_UNKNOWN
                           ? "let the broker collect message rates"
                           : "let it use confirms or a second connection");
            lq_way_out(session->diags, "hold the publishers without an alarm");
        }
    }
    return status;
}

/*
 * Empties a new queue during an alarm. Only the way back may do so, since it
 * cannot give up without leaving the application locked out.
 */
static enum lq_status set_aside(struct lq_execution *execution,
                                const struct lq_step *step)
{
    struct lq_queue_run *const queue = lq_queue_run_of(execution, step->name);

    queue->aside = lq_aside_open(execution->session, step->name);
    const enum lq_status status =
        queue->aside ? lq_move_late(execution, step) : LQ_NOMEM;

    queue->aside = NULL;
    return status;
}

/*
 * What a queue has got since it was empty came through a binding that the
 * temporary queue has too, or the move refuses. So the deletion needs no
 * further proof, which a client that keeps binding would never allow.
 */
enum lq_status lq_vacate(struct lq_execution *execution,
                         const struct lq_step *step)
{
    struct lq_queue_stats stats;
    bool blocked = false;
    enum lq_status status =
        lq_queue_stats_read(execution->session, step->name, &stats);

    if (status != LQ_OK || stats.ready == 0 || stats.consumers > 0) {
        return status;
    }
    status = is_blocked(execution, &blocked);
    if (blocked && lq_goes_back(step)) {
        return set_aside(execution, step);
    }
    if (blocked) {
        return lq_session_busy(execution->session,
                               "queue '%s' has messages, which the alarm of "
                               "'--hold-publishers' keeps lilyq from moving",
                               step->name);
    }
    return status == LQ_OK ? lq_move_late(execution, step) : status;
}

static const char *unconsumed_queue(const struct lq_stage *stage, size_t index)
{
    return lq_has_trial(stage->steps[index].replaced)
               ? NULL
               : lq_unreplaced_queue(stage, index);
}

/* lq_vacate() for the queues that are left, or only for those that never had
 * consumers. */
static enum lq_status vacate_all(const struct lq_stage *stage, bool all)
{
    struct lq_queue_stats *stats = NULL;
    enum lq_status status = lq_count_stage(
        stage, all ? lq_unreplaced_queue : unconsumed_queue, &stats);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        if (stats[i].ready > 0) {
            status = lq_vacate(stage->execution, &stage->steps[i]);
        }
    }
    return status;
}

/*
 * Connections are closed after the deletion once a client was back before it.
 * That is not the rule, since some clients give up a consumer that the broker
 * has cancelled. And consumers that a queue does not count could be cancelled
 * and never closed.
 */
static enum lq_attempt_order order_of(const struct lq_switch_run *run,
                                      const struct lq_stage *stage)
{
    bool may_cancel = run->present.closings > 0 && !run->present.closes_busy;

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_step *const step = &stage->steps[i];

        may_cancel &= !lq_hides_standby(
            goes_back(run) ? step->planned : step->replaced->restored);
    }
    if (run->attempt.consumers.closings.count == 0) {
        return LQ_DELETE_ONLY;
    }
    return may_cancel ? LQ_DELETE_THEN_CLOSE : LQ_CLOSE_THEN_DELETE;
}

/*
 * Lists the deletions of the queues that are left. If they are unproven,
 * closing makes their messages ready, and a quorum queue counts each client
 * that still holds one as a consumer. So its late totals matter only if it can
 * hold messages by itself.
 */
static void list_deletions(struct lq_switch_run *run,
                           const struct lq_stage *stage)
{
    struct lq_switch_attempt *const attempt = &run->attempt;
    const bool back = goes_back(run);

    attempt->is_unproven = run->present.closes_busy ||
                           (back && attempt->order != LQ_DELETE_THEN_CLOSE);
    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_replaced *const item = stage->steps[i].replaced;
        struct lq_queue_run *const queue = lq_run_at(stage, i);
        struct lq_deletion deletion =
            lq_queue_deletion(run->execution, &stage->steps[i]);

        deletion.never_bound =
            attempt->is_unproven || !back; /* see lq_vacate() */
        deletion.consumers =
            attempt->order == LQ_DELETE_THEN_CLOSE ? queue->depth.consumers : 0;
        deletion.must_stay_empty = !back && !attempt->is_unproven &&
                                   queue->depth.empty &&
                                   queue->depth.consumers > 0;
        deletion.expects_consumer = lq_has_trial(item);
        queue->only_ready = queue->depth.only_ready =
            attempt->is_unproven &&
            lq_holds_nothing(back ? &item->limits[LQ_ORIGINAL] : &item->former);
        queue->accepts_by_name |=
            back || (attempt->is_unproven && item->handover);
        if (!queue->is_replaced) {
            lq_array_add(&attempt->deletions, &deletion,
                         run->execution->session->diags->arena);
        }
    }
}

/*
 * Obstructed if a worker that polls holds a message, which may have come by
 * name. What was ready at the last count is taken, or lq_vacate() moves it.
 */
static enum lq_status check_polled(const struct lq_stage *stage)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage->steps[i];
        const struct lq_queue_run *const queue = lq_run_at(stage, i);

        if (!step->replaced->is_polled || queue->is_replaced) {
            continue;
        }
        status = lq_read_depths(&(struct lq_stage){stage->execution, step, 1});
        if (status == LQ_OK &&
            (!queue->was_emptied || !queue->depth.total.known ||
             queue->depth.unacked.value + queue->depth.held.value > 0)) {
            status = lq_session_busy(stage->execution->session,
                                     "queue '%s' was not deleted: a worker "
                                     "holds one of its messages",
                                     step->name);
        }
        lq_forget_messages(stage->execution, step->name);
    }
    return status;
}

/*
 * An unproven deletion trusts the count of ready messages, which lacks those
 * with a future delivery time. Obstructed unless totals from now on show none.
 */
static enum lq_status require_no_delayed(const struct lq_switch_run *run,
                                         const struct lq_stage *stage)
{
    struct lq_session *const session = run->execution->session;
    struct lq_array depths = {.item_size = sizeof(struct lq_depth)};

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_replaced *const item = stage->steps[i].replaced;
        const struct lq_queue_run *const queue = lq_run_at(stage, i);
        const struct lq_depth depth = lq_depth_of(stage->steps[i].name);

        if (!queue->only_ready || queue->is_replaced) {
            continue;
        }
        const struct lq_queue_limits *const limits =
            goes_back(run) ? &item->limits[LQ_ORIGINAL] : &item->former;

        if (lq_may_get_delayed(run->execution, limits)) {
            lq_array_add(&depths, &depth, session->diags->arena);
        }
    }
    enum lq_status status = lq_arena_status(session->diags->arena, LQ_OK);

    if (status == LQ_OK && depths.count > 0) {
        status =
            lq_depth_wait(session, depths.items, depths.count, LQ_DEPTH_FRESH);
    }
    for (size_t i = 0; i < depths.count && status == LQ_OK; ++i) {
        const struct lq_depth *const depth = lq_array_at(&depths, i);

        if (!depth->fresh || depth->held.value > 0) {
            status = lq_session_busy(
                session, "queue '%s' was not deleted: it has %s", depth->queue,
                lq_depth_text(depth, session->diags->arena));
        }
    }
    return status;
}

/* From now on, a client that declares one of the old queues may get 406. */
static enum lq_status set_default_type(const struct lq_switch_run *run)
{
    return lq_default_type_set(run->execution->session,
                               goes_back(run)
                                   ? run->handover->former_default_type
                                   : run->handover->default_type);
}

/* Does all that can be done before the closing, so that little follows it. */
static enum lq_status prepare(struct lq_switch_run *run,
                              const struct lq_stage *stage)
{
    struct lq_session *const session = run->execution->session;
    const struct lq_switch_attempt *const attempt = &run->attempt;
    const struct lq_handover *const handover = run->handover;
    enum lq_status status = check_alarm(run);

    if (status == LQ_OK) {
        status = require_no_delayed(run, stage);
    }
    if (status == LQ_OK) {
        status = lq_closing_keys_write(stage, &attempt->consumers.closings,
                                       attempt->order == LQ_DELETE_THEN_CLOSE);
    }
    /* a client may have declared a delay queue while the consumers worked */
    if (status == LQ_OK && !goes_back(run) && handover->delay_search) {
        status = lq_default_type_guard_again(session, handover->default_type,
                                             handover->delay_search);
    }
    status = status == LQ_OK ? lq_check_leaders(stage) : status;
    status = status == LQ_OK ? lq_guard_bindings(stage) : status;
    if (status == LQ_OK) {
        status = lq_deletions_prepare(session, attempt->deletions.items,
                                      attempt->deletions.count);
    }
    if (status == LQ_OK) {
        status = lq_note_connections(session, &run->handover->closed,
                                     &attempt->consumers.closings);
    }
    status = status == LQ_OK ? lq_unbind_again(stage) : status;
    if (status == LQ_OK && !goes_back(run)) {
        status = vacate_all(stage, false);
        status = status == LQ_OK ? check_polled(stage) : status;
    }
    return status == LQ_OK ? set_default_type(run) : status;
}

enum lq_status lq_attempt_close(struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    struct lq_switch_attempt *const attempt = &run->attempt;
    const struct lq_stage stage = lq_switch_stage(run);

    *attempt = (struct lq_switch_attempt){.deletions.item_size =
                                              sizeof(struct lq_deletion)};
    enum lq_status status = find_connections(&stage, &attempt->consumers);

    attempt->order = order_of(run, &stage);
    list_deletions(run, &stage);
    status = lq_arena_status(session->diags->arena, status);
    status = status == LQ_OK ? prepare(run, &stage) : status;
    if (status != LQ_OK || attempt->order == LQ_DELETE_THEN_CLOSE) {
        return status;
    }
    status = lq_watch_stand_by(run);
    return status == LQ_OK
               ? lq_close_connections(session, &run->handover->closed,
                                      &attempt->consumers.closings)
               : status;
}

/* Obstructed unless queues that were not proven empty before the closing now
 * are. */
static enum lq_status check_vacated(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    enum lq_status status = lq_read_depths(stage);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_depth *const depth = &lq_run_at(stage, i)->depth;
        const bool is_current =
            depth->total.known &&
            (depth->classic || depth->only_ready || depth->empty);

        if (!lq_run_at(stage, i)->is_replaced &&
            (!is_current || depth->total.value + depth->consumers > 0)) {
            status = lq_session_busy(
                session, "queue '%s' was not deleted: it has %s", depth->queue,
                depth->consumers > 0
                    ? "a consumer"
                    : lq_depth_text(depth, session->diags->arena));
        }
    }
    return status;
}

/*
 * Declares a queue as it was if the broker has denied its replacement, so that
 * held publishers find a queue.
 */
static enum lq_status close_gaps(const struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    const struct lq_stage stage = lq_switch_stage(run);
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage.count && status != LQ_LOST; ++i) {
        const struct lq_step *const step = &stage.steps[i];
        const struct lq_request request = {
            LQ_DECLARE_QUEUE,
            {.queue =
                 goes_back(run) ? step->planned : step->replaced->restored}};
        struct lq_queue_stats stats;
        const enum lq_status read =
            lq_queue_stats_read(session, step->name, &stats);

        status = lq_worse(status, read == LQ_OK && !stats.exists
                                      ? lq_demand_one(session, request)
                                      : read);
    }
    return status == LQ_LOST
               ? status
               : lq_worse(status, lq_hold_find_declared(&run->execution->hold,
                                                        session));
}

/* Deletes and declares, unless the hold on which that relies has ended. */
static enum lq_status take(struct lq_switch_run *run,
                           struct lq_deletion *deletions, size_t count)
{
    struct lq_execution *const execution = run->execution;
    enum lq_status status = lq_hold_replace(
        &execution->hold, execution->session, deletions, count, count);

    lq_note_deletions(execution, deletions, count);
    if (status == LQ_REFUSED && execution->hold.command) {
        status = lq_worse(status, close_gaps(run));
    }
    for (size_t i = 0; i < count; ++i) {
        run->attempt.deleted += deletions[i].deleted;
        run->attempt.replaced += deletions[i].replaced_at > 0;
    }
    return status;
}

/*
 * Whether new queues go back that can have only ready messages. An earlier run
 * may have moved messages to them, which a client holds unacknowledged. So may
 * a worker that polls.
 */
static bool is_unused(const struct lq_switch_run *run,
                      const struct lq_stage *stage)
{
    bool unused = goes_back(run) && !run->handover->resumes;

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_queue_run *const queue = lq_run_at(stage, i);

        unused &= queue->is_replaced ||
                  (queue->only_ready && queue->depth.consumers == 0 &&
                   !stage->steps[i].replaced->is_polled);
    }
    return unused;
}

/*
 * Puts the former queues in the place of such queues. A refused client may bind
 * them at each try to connect, so as little as possible comes between the
 * unbind and the deletion. A queue that stays keeps no other from going back.
 */
static enum lq_status put_back(struct lq_switch_run *run,
                               const struct lq_stage *stage)
{
    struct lq_session *const session = run->execution->session;
    struct lq_deletion *deletion = run->attempt.deletions.items;
    const size_t errors = session->diags->error_count;
    const char *obstacle = NULL;

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_stage one = {run->execution, &stage->steps[i], 1};
        enum lq_status status = LQ_OK;
        bool is_obstructed = false;
        unsigned tries = 0;

        if (lq_run_at(stage, i)->is_replaced) {
            continue;
        }
        do {
            *session->busy = NULL;
            status = lq_unbind_again(&one);
            status =
                status == LQ_OK ? lq_vacate(run->execution, one.steps) : status;
            status = status == LQ_OK ? take(run, deletion, 1) : status;
            is_obstructed = status == LQ_REFUSED && *session->busy &&
                            session->diags->error_count == errors;
        } while (is_obstructed && ++tries < PUT_BACK_TRIES &&
                 !deletion->deleted);
        if (status != LQ_OK && !is_obstructed) {
            return status;
        }
        obstacle = is_obstructed ? *session->busy : obstacle;
        ++deletion;
    }
    *session->busy = obstacle;
    return obstacle ? LQ_REFUSED : LQ_OK;
}

static enum lq_status replace_all(struct lq_switch_run *run,
                                  const struct lq_stage *stage)
{
    enum lq_status status = vacate_all(stage, true);

    if (status == LQ_OK && run->attempt.is_unproven) {
        status = check_vacated(stage);
    }
    return status == LQ_OK ? take(run, run->attempt.deletions.items,
                                  run->attempt.deletions.count)
                           : status;
}

enum lq_status lq_attempt_replace(struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    struct lq_closed *const closed = &run->handover->closed;
    const struct lq_stage stage = lq_switch_stage(run);
    enum lq_status status = is_unused(run, &stage) ? put_back(run, &stage)
                                                   : replace_all(run, &stage);

    status =
        lq_worse(status, lq_note_connections(session, closed,
                                             &run->attempt.consumers.closings));
    if (run->attempt.order == LQ_DELETE_THEN_CLOSE) {
        const enum lq_status closing = lq_close_connections(
            session, closed, &run->attempt.consumers.closings);

        closed->has_cancelled = closing != LQ_OK;
        status = lq_worse(status, closing);
    }
    return status;
}

void lq_attempt_end(struct lq_switch_run *run)
{
    const struct lq_stage all = lq_switch_queues(run);

    for (size_t i = 0; i < all.count; ++i) {
        struct lq_queue_run *const queue = lq_run_at(&all, i);

        queue->is_unwatched &= run->present.closings == 0;
        if (queue->only_ready) {
            queue->only_ready = false;
            lq_observe_again(run->execution, all.steps[i].name);
        }
    }
    run->handover->closed.trial_began_at = lq_now_millis();
}
