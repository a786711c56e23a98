/*
 * The switch of a handover, and its trial. Neither sleeps while it waits for an
 * application: it sets `due`, and is run again then. A trial that fails ends in
 * the same switch, back to the former queues.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/text.h"
#include "steps/closing.h"
#include "steps/closing_keys.h"
#include "steps/default_type.h"
#include "steps/leader.h"

#include <inttypes.h>

#define POLL_MILLIS 100
#define RETRY_MILLIS 500
#define ATTEMPTS_MILLIS 30000
#define MAX_CLOSINGS 6
#define PUT_BACK_TRIES 10 /* in one attempt */

/* Whether a switch is the one back to the former queues. */
static bool restores(const struct lq_stage *stage)
{
    return stage->steps->kind == LQ_STEP_ATTACH;
}

/* Finds the connections that consume the old queues, if the API shows all. */
static enum lq_status find_connections(const struct lq_stage *stage,
                                       struct lq_consumers *out)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_map queues = {.arena = session->diags->arena};
    enum lq_status status = lq_consumers_list(session, out);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        struct lq_queue_run *const run = lq_run_at(stage, i);
        const char *const queue = stage->steps[i].name;

        if (run->is_replaced || run->depth.consumers == 0) {
            continue;
        }
        lq_map_keep(&queues, queue, stage->steps[i].replaced);
        if (lq_consumers_of(out, queue) < run->depth.consumers) {
            status = lq_session_busy(session, LQ_UNLISTED_TEXT, queue);
        } else {
            run->consumers = lq_max(run->consumers, run->depth.consumers);
        }
    }
    status = status == LQ_OK ? lq_closings_find(session, &queues, out) : status;
    return status == LQ_OK && *session->busy ? LQ_REFUSED : status;
}

/*
 * Waits until the broker counts the closed consumers of a queue no longer, and
 * moves what the queue has got since it was proven empty. That came through a
 * binding that the temporary queue has too, or the move refuses. So the
 * deletion needs no further proof, which a client that keeps binding would
 * never allow.
 */
static enum lq_status vacate(const struct lq_stage *stage,
                             const struct lq_step *step, uint64_t until)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, step->name, &stats);

    while (status == LQ_OK && stats.consumers > 0 && lq_now_millis() < until) {
        status = lq_session_sleep(session, LQ_CLOSING_POLL_MILLIS);
        status = status == LQ_OK
                     ? lq_queue_stats_read(session, step->name, &stats)
                     : status;
    }
    return status == LQ_OK && stats.ready > 0 && stats.consumers == 0
               ? lq_move_late(stage->execution, step)
               : status;
}

/*
 * Whether the connections are closed after the deletion, which a client that
 * was back before it has made fail. That is not the rule, since some clients
 * give up a consumer that the broker has cancelled. A quorum queue does not
 * count the consumers that stand by for a single active consumer, so they could
 * be cancelled and never closed.
 */
static bool should_close_last(const struct lq_stage *stage)
{
    for (size_t i = 0; i < stage->count; ++i) {
        if (stage->steps[i].type == LQ_QUORUM &&
            lq_is_single_active(restores(stage)
                                    ? stage->steps[i].planned
                                    : stage->steps[i].replaced->restored)) {
            return false;
        }
    }
    return stage->steps->handover->closings > 0;
}

/*
 * Lists the deletions of the queues that are left. If they are `unproven`,
 * closing makes their messages ready, and a quorum queue counts each client
 * that still holds one as a consumer. So its late totals matter only if it can
 * hold messages by itself.
 */
static struct lq_array list_deletions(const struct lq_stage *stage,
                                      bool closes_last, bool unproven)
{
    struct lq_array deletions = {.item_size = sizeof(struct lq_deletion)};

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_replaced *const item = stage->steps[i].replaced;
        struct lq_queue_run *const run = lq_run_at(stage, i);
        struct lq_deletion deletion =
            lq_queue_deletion(stage->execution, &stage->steps[i]);

        deletion.never_bound = unproven || !restores(stage); /* see vacate() */
        deletion.consumers = closes_last ? run->depth.consumers : 0;
        run->only_ready = run->depth.only_ready =
            unproven &&
            lq_holds_nothing(restores(stage) ? &item->limits[LQ_ORIGINAL]
                                             : &item->former);
        run->accepts_by_name |= restores(stage) || (unproven && item->handover);
        run->by_name = 0;
        if (!run->is_replaced) {
            lq_array_add(&deletions, &deletion,
                         stage->execution->session->diags->arena);
        }
    }
    return deletions;
}

/* Refuses unless queues that were not proven empty before the closing now are.
 */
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

/* Does all that can be done before the closing, so that little follows it. */
static enum lq_status prepare(const struct lq_stage *stage,
                              const struct lq_array *deletions)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    enum lq_status status = lq_check_leaders(stage);

    status = status == LQ_OK ? lq_guard_bindings(stage) : status;
    if (status == LQ_OK) {
        status =
            lq_deletions_prepare(session, deletions->items, deletions->count);
    }
    status = status == LQ_OK ? lq_note_connections(session, handover) : status;
    status = status == LQ_OK ? lq_unbind_again(stage) : status;
    return status == LQ_OK
               ? lq_default_type_set(
                     session, restores(stage) ? handover->former_default_type
                                              : handover->default_type)
               : status;
}

/*
 * Whether new queues go back that can have only ready messages. An earlier run
 * may have moved messages to them, which a client holds unacknowledged.
 */
static bool is_unused(const struct lq_stage *stage)
{
    bool unused = restores(stage) && !stage->steps->handover->resumes;

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_queue_run *const run = lq_run_at(stage, i);

        unused &=
            run->is_replaced || (run->only_ready && run->depth.consumers == 0);
    }
    return unused;
}

/*
 * Puts the former queues in the place of such queues. A refused client may bind
 * them at each try to connect, so as little as possible comes between the
 * unbind and the deletion.
 */
static enum lq_status put_back(const struct lq_stage *stage,
                               struct lq_deletion *deletion)
{
    struct lq_execution *const execution = stage->execution;
    struct lq_session *const session = execution->session;
    const size_t errors = session->diags->error_count;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_stage one = {execution, &stage->steps[i], 1};
        unsigned tries = 0;

        if (lq_run_at(stage, i)->is_replaced) {
            continue;
        }
        do {
            *session->busy = NULL;
            status = lq_unbind_again(&one);
            status = status == LQ_OK ? vacate(stage, one.steps, 0) : status;
            if (status == LQ_OK) {
                status = lq_deletions_take(session, deletion, 1, 1);
                lq_note_deletions(execution, deletion, 1);
            }
        } while (status == LQ_REFUSED && *session->busy &&
                 ++tries < PUT_BACK_TRIES && !deletion->deleted &&
                 session->diags->error_count == errors);
        ++deletion;
    }
    return lq_worse(status,
                    lq_note_connections(session, stage->steps->handover));
}

/*
 * Replaces the queues that are left. A client that is back before the deletion
 * makes the attempt fail, with the reason in `session->busy`.
 */
static enum lq_status attempt(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_consumers consumers;
    enum lq_status status = find_connections(stage, &consumers);
    const bool closes_last = !handover->is_busy &&
                             consumers.closings.count > 0 &&
                             should_close_last(stage);
    const bool unproven =
        handover->is_busy || (restores(stage) && !closes_last);
    const struct lq_array deletions =
        list_deletions(stage, closes_last, unproven);

    status = lq_arena_status(session->diags->arena, status);
    if (status == LQ_OK && consumers.closings.count > 0) {
        status = lq_closing_keys_write(stage, &consumers.closings, closes_last);
    }
    status = status == LQ_OK ? prepare(stage, &deletions) : status;
    if (status != LQ_OK) {
        return status;
    }
    ++handover->closings;
    if (is_unused(stage)) {
        return put_back(stage, deletions.items);
    }
    if (!closes_last) {
        status = lq_watch_closing(stage, &consumers.closings);
    }
    const uint64_t until =
        closes_last ? 0 : lq_now_millis() + LQ_CLOSING_MILLIS;
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        if (!lq_run_at(stage, i)->is_replaced) {
            status = vacate(stage, &stage->steps[i], until);
        }
    }
    if (status == LQ_OK && unproven) {
        status = check_vacated(stage);
    }
    if (status == LQ_OK) {
        status = lq_deletions_take(session, deletions.items, deletions.count,
                                   deletions.count);
        lq_note_deletions(stage->execution, deletions.items, deletions.count);
    }
    status = lq_worse(status, lq_note_connections(session, handover));
    if (closes_last) {
        const enum lq_status closed =
            lq_close_connections(session, handover, &consumers.closings);

        handover->has_cancelled = closed != LQ_OK;
        status = lq_worse(status, closed);
    }
    return status;
}

/* Makes an attempt, and sets `due` if it has failed and another may work. */
static enum lq_status try_switch(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    const size_t errors = session->diags->error_count;
    const char *busy = NULL;
    uint64_t by_name = 0;

    session->busy = &busy;
    const enum lq_status status = attempt(stage);
    session->busy = NULL;
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const run = lq_run_at(stage, i);

        by_name += run->by_name;
        if (run->only_ready) { /* no longer, once consumers are back */
            run->only_ready = false;
            lq_observe_again(stage->execution, stage->steps[i].name);
        }
    }
    handover->was_busy |= handover->is_busy;
    handover->is_busy = false;
    handover->began = lq_now_millis();
    if (status != LQ_REFUSED || !busy) {
        return status;
    }
    handover->failed_at =
        handover->failed_at ? handover->failed_at : handover->began;
    if (handover->began > handover->failed_at + ATTEMPTS_MILLIS ||
        handover->closings >= MAX_CLOSINGS || by_name > 0 ||
        stage->execution->unverified || session->diags->error_count > errors) {
        return lq_session_refuse(session, "%s", busy);
    }
    handover->due = handover->began + RETRY_MILLIS;
    return LQ_OK;
}

enum lq_status lq_hand_over(const struct lq_stage *stage)
{
    const enum lq_status status = lq_await_consumption(stage);

    return status != LQ_OK || stage->steps->handover->due > 0
               ? status
               : try_switch(stage);
}

/* Whether this run or an earlier one has deleted the old queue. */
static bool is_switched(const struct lq_stage *stage, size_t index)
{
    return lq_run_at(stage, index)->is_replaced ||
           !stage->steps[index].replaced->why ||
           lq_run_at(stage, index)->is_missing;
}

/* Ends a trial that has failed. The rollback then brings the messages back. */
static enum lq_status restore(const struct lq_stage *all, const char *deserted)
{
    struct lq_session *const session = all->execution->session;
    struct lq_handover *const handover = all->steps->handover;
    const char *const closed = handover->closed;
    struct lq_steps switched = {.items.item_size = sizeof(struct lq_step)};

    for (size_t i = 0; i < all->count; ++i) {
        if (is_switched(all, i)) {
            lq_steps_add(&switched, &all->steps[i], session->diags->arena);
            lq_run_at(all, i)->is_replaced = lq_run_at(all, i)->observed =
                false;
        }
    }
    const struct lq_stage stage = {all->execution, switched.items.items,
                                   switched.items.count};
    enum lq_status status = lq_arena_status(session->diags->arena, LQ_OK);
    if (!stage.steps) {
        return status;
    }
    handover->failed_at = handover->closings = 0;
    handover->is_busy = false;
    do {
        handover->due = 0;
        status = status == LQ_OK ? lq_unbind_again(&stage) : status;
        status = status == LQ_OK ? lq_read_depths(&stage) : status;
        status = status == LQ_OK ? try_switch(&stage) : status;
        if (handover->due > 0) {
            status = lq_session_sleep(session, RETRY_MILLIS);
        }
    } while (handover->due > 0);
    status = status == LQ_OK ? lq_leader_settle(session) : status;
    return lq_worse(
        status,
        lq_session_refuse(
            session,
            "no consumer has attached to the new queue '%s'%s%s; lilyq has "
            "closed %s: most likely the application declares the former "
            "arguments (406), has a global prefetch (540) or does not "
            "reconnect, so read its log; if it declares new arguments for "
            "unrelated queues too, replace those first with '--only'",
            deserted, status == LQ_OK ? ", so the former queue is back" : "",
            status == LQ_OK && stage.count > 1
                ? ", with all that were switched together"
                : "",
            closed));
}

/* Goes on with the closing of a killed run, if there was any. */
static enum lq_status resume_closing(const struct lq_stage *all)
{
    struct lq_session *const session = all->execution->session;
    struct lq_handover *const handover = all->steps->handover;
    enum lq_status status = LQ_OK;

    handover->has_read_keys = true;
    lq_closing_keys_read(all);
    if (handover->closed_at > 0) {
        status = lq_note_connections(session, handover);
    }
    for (size_t i = 0; i < all->count && status == LQ_OK; ++i) {
        status = lq_close_cancelled(session, all->steps[i].partner);
    }
    return status;
}

enum lq_status lq_await_consumers(const struct lq_stage *stage)
{
    struct lq_execution *const execution = stage->execution;
    struct lq_handover *const handover = stage->steps->handover;
    const struct lq_stage all = lq_handover_queues(stage);
    const char *deserted = NULL;
    bool any_switched = false;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < all.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &all.steps[i];
        struct lq_queue_stats stats;

        status = lq_queue_stats_read(execution->session, step->name, &stats);
        status = status == LQ_OK ? lq_count_waiting(execution, step) : status;
        lq_run_at(&all, i)->is_missing = !stats.exists;
        any_switched |= is_switched(&all, i);
        if (step->replaced->handover && stats.consumers == 0) {
            deserted = step->name;
        }
    }
    if (status == LQ_OK && any_switched && !handover->has_read_keys) {
        status = resume_closing(&all);
    }
    if (status != LQ_OK || !any_switched) {
        return status;
    }
    if (!deserted) {
        handover->has_passed = true;
        return LQ_OK;
    }
    if (lq_now_millis() > handover->began + execution->attach_millis) {
        return restore(&all, deserted);
    }
    handover->due = lq_now_millis() + POLL_MILLIS;
    /* a run that was killed while it put queues back has taken the type back */
    if (handover->resumes) {
        status =
            lq_default_type_set(execution->session, handover->default_type);
    }
    return status == LQ_OK ? lq_close_early(execution->session, handover)
                           : status;
}

enum lq_status lq_count_consumers(struct lq_execution *execution,
                                  const struct lq_step *step)
{
    struct lq_session *const session = execution->session;
    const uint64_t before = lq_queue_run_of(execution, step->name)->consumers;
    /* a quorum queue counts only the active consumer */
    const uint64_t wanted =
        lq_queue_is_quorum(step->planned) && lq_is_single_active(step->planned)
            ? lq_min(before, 1)
            : before;
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, step->name, &stats);

    while (status == LQ_OK && stats.consumers < wanted) {
        if (lq_now_millis() >
            step->handover->began + execution->attach_millis) {
            lq_warning(session->diags, NULL,
                       "queue '%s' has %" PRIu64 " of the %s that it had "
                       "before: check %s",
                       step->name, stats.consumers,
                       lq_counted(session->diags->arena, before, "consumer"),
                       step->handover->closed);
            break;
        }
        status = lq_session_sleep(session, POLL_MILLIS);
        status =
            status == LQ_OK ? lq_close_early(session, step->handover) : status;
        status = status == LQ_OK
                     ? lq_queue_stats_read(session, step->name, &stats)
                     : status;
    }
    return status;
}
