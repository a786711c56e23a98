/*
 * The steps of a handover that deal with consumers. None of them sleeps while
 * it waits for an application: it sets `due`, and is run again then.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/hooks.h"
#include "base/text.h"
#include "broker/url.h"
#include "steps/consumers.h"
#include "steps/demand.h"
#include "steps/leader.h"

#include <inttypes.h>
#include <stdlib.h>

#define POLL_MILLIS 100
#define LONGEST_POLL_MILLIS 1000 /* each asks the API about every queue */
#define STALL_MILLIS 30000       /* in which a backlog must shrink */
#define REVIEW_MILLIS 5000  /* between two reports, and two repeated unbinds */
#define CLOSING_MILLIS 3000 /* for the broker to drop closed consumers */
#define CLOSING_POLL_MILLIS 10
#define RETRY_MILLIS 500
#define RESTORE_ATTEMPTS 10
#define MAX_CLOSINGS 6
#define MAX_ATTEMPTS 60 /* to delete the old queues */

static struct lq_queue_run *run_at(const struct lq_stage *stage, size_t index)
{
    return lq_queue_run_of(stage->execution, stage->steps[index].name);
}

/*
 * Takes the routes from the queues of a stage once more, since a client may
 * bind them at each start. The temporary queues have them all.
 */
static enum lq_status unbind_again(const struct lq_stage *stage)
{
    enum lq_status status = LQ_OK;

    for (const struct lq_step *step = stage->steps;
         step < stage->steps + stage->count; ++step) {
        const struct lq_inbound *const routes = step->replaced->routes.items;

        for (size_t i = 0; i < step->replaced->routes.count && status == LQ_OK;
             ++i) {
            const struct lq_binding binding =
                lq_route_binding(&routes[i], step);

            status = lq_demand_one(
                stage->execution->session,
                (struct lq_request){LQ_UNBIND_QUEUE, {.binding = &binding}});
        }
    }
    return status;
}

/* Adds up what the old queues hold; `*busy` is one that is not proven empty. */
static enum lq_status read_backlog(const struct lq_stage *stage, uint64_t *left,
                                   const struct lq_depth **busy)
{
    struct lq_depth *const depths = malloc(stage->count * sizeof(*depths));

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        if (!run_at(stage, i)->observed) {
            lq_observe_again(stage->execution, stage->steps[i].name);
        }
        depths[i] = run_at(stage, i)->depth;
    }
    const enum lq_status status =
        lq_depth_read(stage->execution->session, depths, stage->count);
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const run = run_at(stage, i);

        run->depth = depths[i];
        /* lilyq moves what a queue gets once its consumers were closed */
        if (!run->depth.empty && !run->is_replaced &&
            (run->depth.consumers > 0 ||
             stage->steps->handover->closings == 0)) {
            *busy = run->depth.total.value >= *left ? &run->depth : *busy;
            *left += run->depth.total.value;
        }
    }
    free(depths);
    return status;
}

/* Says what is left, and how long that takes at the rate so far. */
static void report_backlog(const struct lq_stage *stage, uint64_t left,
                           const char *queue)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_handover *const handover = stage->steps->handover;
    const uint64_t taken = handover->highest - lq_min(handover->highest, left);
    const uint64_t elapsed = lq_now_millis() - handover->began;

    lq_hooks_notice(
        session->hooks,
        lq_format(arena, "waiting for the consumers of queue '%s': %s left%s",
                  lq_shown(arena, queue), lq_counted(arena, left, "message"),
                  taken > 0 ? lq_format(arena, ", about %" PRIu64 " s",
                                        left * elapsed / taken / 1000 + 1)
                            : ""));
}

enum lq_status lq_await_consumption(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    const uint64_t timeout = stage->execution->wait_millis;
    const uint64_t now = lq_now_millis();
    const struct lq_depth *busy = NULL;
    uint64_t left = 0;
    const enum lq_status status = read_backlog(stage, &left, &busy);

    if (status != LQ_OK || !busy) {
        handover->progressed = 0;
        return status;
    }
    if (handover->progressed == 0) {
        handover->began = handover->reviewed = now;
        handover->highest = left;
    }
    if (handover->progressed == 0 || left < handover->lowest) {
        handover->progressed = now;
        handover->lowest = left;
    }
    /* the user's timeout is for consumers at work, and may be longer */
    if ((timeout > 0 && left > 0 && now > handover->began + timeout) ||
        (now > handover->progressed + STALL_MILLIS &&
         (timeout == 0 || left == 0 || busy->consumers == 0))) {
        return lq_session_refuse(
            session,
            "queue '%s' still has %s and %s: check its consumers, stop what is "
            "published to it by name, or give it more time with "
            "'--drain-timeout'",
            busy->queue, lq_depth_text(busy, session->diags->arena),
            lq_counted(session->diags->arena, busy->consumers, "consumer"));
    }
    handover->due = now + lq_min(POLL_MILLIS + left, LONGEST_POLL_MILLIS);
    if (left > 0 && now >= handover->reviewed + REVIEW_MILLIS) {
        handover->reviewed = now;
        report_backlog(stage, left, busy->queue);
        return unbind_again(stage);
    }
    return left > handover->lowest ? unbind_again(stage) : LQ_OK;
}

/* Finds the connections that consume the old queues, if the API shows all. */
static enum lq_status find_connections(const struct lq_stage *stage,
                                       struct lq_consumers *out)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_map queues = {.arena = session->diags->arena};
    enum lq_status status = lq_consumers_list(session, out);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        struct lq_queue_run *const run = run_at(stage, i);
        const char *const queue = stage->steps[i].name;

        if (run->is_replaced || run->depth.consumers == 0) {
            continue;
        }
        lq_map_keep(&queues, queue, stage->steps[i].replaced);
        run->consumers = lq_max(run->consumers, run->depth.consumers);
        if (lq_consumers_of(out, queue) < run->depth.consumers) {
            status = lq_session_busy(session, LQ_UNLISTED_TEXT, queue);
        }
    }
    status = status == LQ_OK ? lq_closings_find(session, &queues, out) : status;
    return status == LQ_OK && *session->busy ? LQ_REFUSED : status;
}

/* Closes the connections, and notes them in the handover. */
static enum lq_status close_connections(const struct lq_stage *stage,
                                        const struct lq_array *closings)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    const char **const closed = &stage->steps->handover->closed;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < closings->count && status == LQ_OK; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);

        lq_hooks_notice(
            session->hooks,
            lq_format(arena, "closing %s", lq_shown(arena, closing->text)));
        *closed = i > 0 ? lq_format(arena, "%s, %s", *closed, closing->text)
                        : closing->text;
        status = lq_management_remove(
            session->management,
            lq_format(arena, "connections/%s",
                      lq_url_encode(arena, closing->name)));
    }
    return status;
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
        status = lq_session_sleep(session, CLOSING_POLL_MILLIS);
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
            lq_argument_of_key(stage->steps[i].replaced->restored,
                               "single-active-consumer")) {
            return false;
        }
    }
    return stage->steps->handover->closings > 0;
}

/*
 * Replaces the queues that are left. All reading comes before the closing: a
 * client that is back before the deletion makes the attempt fail, with the
 * reason in `session->busy`. Clears `*may_retry` if this must be the last.
 */
static enum lq_status attempt(const struct lq_stage *stage, bool *may_retry)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_consumers consumers;
    struct lq_array deletions = {.item_size = sizeof(struct lq_deletion)};
    enum lq_status status = find_connections(stage, &consumers);
    const bool closes_last = should_close_last(stage);
    uint64_t by_name = 0;

    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_deletion deletion =
            lq_queue_deletion(stage->execution, &stage->steps[i]);

        deletion.never_bound = true; /* see vacate() */
        deletion.consumers = closes_last ? deletion.depth->consumers : 0;
        if (!run_at(stage, i)->is_replaced) {
            lq_array_add(&deletions, &deletion, arena);
        }
    }
    /* a client that was back too early has bound the old queue again */
    if (status == LQ_OK && stage->steps->handover->closings > 0) {
        status = unbind_again(stage);
    }
    status = status == LQ_OK ? lq_check_leaders(stage) : status;
    status = status == LQ_OK ? lq_guard_bindings(stage) : status;
    if (status == LQ_OK) {
        status =
            lq_deletions_prepare(session, deletions.items, deletions.count);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (!closes_last) {
        status = close_connections(stage, &consumers.closings);
    }
    const uint64_t until = closes_last ? 0 : lq_now_millis() + CLOSING_MILLIS;
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        if (!run_at(stage, i)->is_replaced) {
            status = vacate(stage, &stage->steps[i], until);
            by_name += run_at(stage, i)->by_name;
        }
    }
    if (status == LQ_OK) {
        status = lq_deletions_take(session, deletions.items, deletions.count,
                                   deletions.count);
        lq_note_deletions(stage->execution, deletions.items, deletions.count);
    }
    if (closes_last) {
        status =
            lq_worse(status, close_connections(stage, &consumers.closings));
    }
    *may_retry = ++stage->steps->handover->closings < MAX_CLOSINGS &&
                 by_name == 0 && !stage->execution->unverified;
    return status;
}

enum lq_status lq_hand_over(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    const size_t errors = session->diags->error_count;
    enum lq_status status = lq_await_consumption(stage);
    bool may_retry = true;
    const char *busy = NULL;

    if (status != LQ_OK || handover->due > 0) {
        return status;
    }
    session->busy = &busy;
    status = attempt(stage, &may_retry);
    session->busy = NULL;
    handover->began = lq_now_millis();
    if (status != LQ_REFUSED || !busy) {
        return status;
    }
    if (++handover->attempts == MAX_ATTEMPTS || !may_retry ||
        session->diags->error_count > errors) {
        return lq_session_refuse(session, "%s", busy);
    }
    handover->due = handover->began + RETRY_MILLIS;
    return LQ_OK;
}

/* One attempt to put the old queue in the place of the new queue of a stage. */
static enum lq_status put_back(const struct lq_stage *stage,
                               struct lq_deletion *deletion)
{
    struct lq_session *const session = stage->execution->session;
    enum lq_status status = unbind_again(stage);

    status =
        status == LQ_OK ? lq_move_late(stage->execution, stage->steps) : status;
    if (status == LQ_OK) {
        status = deletion->never_bound
                     ? lq_deletions_take(session, deletion, 1, 1)
                     : lq_delete_queues(session, deletion, 1);
        lq_note_deletions(stage->execution, deletion, 1);
    }
    return status;
}

/* Ends a trial that has failed. The rollback then brings the messages back. */
static enum lq_status restore(struct lq_execution *execution,
                              const struct lq_step *step)
{
    struct lq_session *const session = execution->session;
    const size_t errors = session->diags->error_count;
    const struct lq_stage stage = {execution, step, 1};
    struct lq_deletion deletion = lq_queue_deletion(execution, step);
    enum lq_status status = lq_guard_bindings(&stage);
    unsigned attempts = 0;
    const char *busy = NULL;

    /*
     * As in vacate(), if the queue can have only ready messages. An earlier run
     * may have moved messages to it, which a client holds unacknowledged.
     */
    deletion.never_bound = run_at(&stage, 0)->only_ready =
        !step->handover->resumes &&
        lq_holds_nothing(&step->replaced->limits[LQ_ORIGINAL]);
    lq_observe_again(execution, step->name);
    status =
        status == LQ_OK ? lq_deletions_prepare(session, &deletion, 1) : status;
    if (status == LQ_OK) {
        do {
            busy = NULL;
            session->busy = ++attempts < RESTORE_ATTEMPTS ? &busy : NULL;
            status = put_back(&stage, &deletion);
        } while (status == LQ_REFUSED && busy && !execution->unverified &&
                 session->diags->error_count == errors);
        session->busy = NULL;
    }
    status = status == LQ_OK ? lq_leader_settle(session) : status;
    return lq_worse(
        status,
        lq_session_refuse(
            session,
            "no consumer has attached to the new queue '%s'%s; lilyq has "
            "closed %s: most likely the application declares the former "
            "arguments (406), has a global prefetch (540) or does not "
            "reconnect, so read its log, and restart it if it is idle; %s",
            step->name, status == LQ_OK ? ", so the former queue is back" : "",
            step->handover->closed,
            step->logical
                ? "a worker of the former entry needs a sync of the former file"
                : "if it declares new arguments for other queues too, replace "
                  "those first with '--only'"));
}

enum lq_status lq_await_consumers(const struct lq_stage *stage)
{
    struct lq_execution *const execution = stage->execution;
    struct lq_handover *const handover = stage->steps->handover;
    const uint64_t now = lq_now_millis();
    const bool is_over = now > handover->began + execution->attach_millis;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count && handover->due == 0 &&
                       (status == LQ_OK || status == LQ_REFUSED);
         ++i) {
        const struct lq_step *const step = &stage->steps[i];
        struct lq_queue_stats stats;
        const enum lq_status read =
            lq_queue_stats_read(execution->session, step->name, &stats);
        const bool is_deserted =
            stats.consumers == 0 && (run_at(stage, i)->is_replaced ||
                                     !step->replaced->why || !stats.exists);

        if (read != LQ_OK) {
            return read;
        }
        if (is_deserted && is_over) {
            status = lq_worse(status, restore(execution, step));
        } else if (is_deserted) {
            handover->due = now + POLL_MILLIS;
        }
    }
    return status;
}

enum lq_status lq_count_consumers(struct lq_execution *execution,
                                  const struct lq_step *step)
{
    struct lq_session *const session = execution->session;
    const uint64_t before = lq_queue_run_of(execution, step->name)->consumers;
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, step->name, &stats);

    /* a quorum queue counts only the active one */
    while (status == LQ_OK && stats.consumers < before &&
           !lq_argument_of_key(step->planned, "single-active-consumer")) {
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
        status = status == LQ_OK
                     ? lq_queue_stats_read(session, step->name, &stats)
                     : status;
    }
    return status;
}
