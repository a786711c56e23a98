/*
 * The steps of a handover that deal with consumers. None of them sleeps while
 * it waits for an application: it sets `due`, and is run again then.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/hooks.h"
#include "base/text.h"
#include "broker/url.h"
#include "live/cluster.h"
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
#define MAX_ATTEMPTS 60 /* to delete the old queues */

static struct lq_queue_run *run_at(const struct lq_stage *stage, size_t index)
{
    return lq_queue_run_of(stage->execution, stage->steps[index].name);
}

enum lq_status lq_unbind_again(struct lq_session *session,
                               const struct lq_step *step)
{
    const struct lq_inbound *const routes = step->replaced->routes.items;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < step->replaced->routes.count && status == LQ_OK;
         ++i) {
        const struct lq_binding binding = lq_route_binding(&routes[i], step);

        status =
            lq_demand_one(session, (struct lq_request){LQ_UNBIND_QUEUE,
                                                       {.binding = &binding}});
    }
    return status;
}

/* Adds up what the old queues hold; `*busy` is one that is not proven empty. */
static enum lq_status read_backlog(const struct lq_stage *stage, uint64_t *left,
                                   const struct lq_depth **busy)
{
    struct lq_depth *const depths = malloc(stage->count * sizeof(*depths));
    enum lq_status status = LQ_OK;

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        if (!run_at(stage, i)->observed) {
            lq_observe_again(stage->execution, stage->steps[i].name);
        }
        depths[i] = run_at(stage, i)->depth;
    }
    status = lq_depth_read(stage->execution->session, depths, stage->count);
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const run = run_at(stage, i);

        run->depth = depths[i];
        if (!run->depth.empty && !run->is_replaced) {
            *busy = run->depth.total.value >= *left ? &run->depth : *busy;
            *left += run->depth.total.value;
        }
    }
    free(depths);
    return status;
}

/* Reports the progress, and undoes what a client has bound at its start. */
static enum lq_status review(const struct lq_stage *stage, uint64_t left,
                             const char *queue)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_handover *const handover = stage->steps->handover;
    const uint64_t elapsed = lq_now_millis() - handover->began;
    enum lq_status status = LQ_OK;

    if (left > 0) {
        lq_hooks_notice(
            session->hooks,
            lq_format(
                arena, "waiting for the consumers of queue '%s': %s left%s",
                lq_shown(arena, queue), lq_counted(arena, left, "message"),
                left < handover->highest
                    ? lq_format(arena, ", about %" PRIu64 " s",
                                left * elapsed / (handover->highest - left) /
                                        1000 +
                                    1)
                    : ""));
    }
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        status = lq_unbind_again(session, &stage->steps[i]);
    }
    return status;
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
            "queue '%s' still has %s and %s: check its consumers, or give "
            "them more time with '--drain-timeout'",
            busy->queue, lq_depth_text(busy, session->diags->arena),
            lq_counted(session->diags->arena, busy->consumers, "consumer"));
    }
    handover->due = now + lq_min(POLL_MILLIS + left, LONGEST_POLL_MILLIS);
    if (now < handover->reviewed + REVIEW_MILLIS) {
        return LQ_OK;
    }
    handover->reviewed = now;
    return review(stage, left, busy->queue);
}

/*
 * Lists the names of the connections that consume the old queues, and adds
 * them to `closed`. Refuses unless the API shows every consumer.
 */
static enum lq_status find_connections(const struct lq_stage *stage,
                                       struct lq_array *names)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_map queues = {.arena = arena};
    struct lq_map known = {.arena = arena};
    struct lq_array listed;
    enum lq_status status = lq_consumers_list(session, &listed);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        struct lq_queue_run *const run = run_at(stage, i);
        const char *const queue = stage->steps[i].name;

        if (run->is_replaced || run->depth.consumers == 0) {
            continue;
        }
        (void)lq_map_keep(&queues, queue, run);
        run->consumers = lq_max(run->consumers, run->depth.consumers);
        if (lq_consumers_of(&listed, queue) < run->depth.consumers) {
            status = lq_session_refuse(session, LQ_UNLISTED_TEXT, queue);
        }
    }
    for (size_t i = 0; i < listed.count && status == LQ_OK; ++i) {
        const struct lq_listed_consumer *const at =
            (const struct lq_listed_consumer *)listed.items + i;
        json_t *connection = NULL;

        if (lq_map_get(&queues, at->queue) &&
            lq_map_keep(&known, at->connection, at) == at) {
            status = lq_consumers_ask(session, "connections", at->connection,
                                      &connection);
            lq_array_add(names, &at->connection, arena);
            handover->closed = lq_format(
                arena, "%s%s%s", names->count > 1 ? handover->closed : "",
                names->count > 1 ? ", " : "",
                lq_connection_text(connection, at->connection, arena));
        }
    }
    return status;
}

/* Closes them, and waits for the broker to count their consumers no longer. */
static enum lq_status close_connections(const struct lq_stage *stage,
                                        const struct lq_array *names)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    uint64_t until = 0;
    enum lq_status status = LQ_OK;

    if (names->count > 0) {
        lq_hooks_notice(
            session->hooks,
            lq_format(arena, "closing %s", stage->steps->handover->closed));
    }
    for (size_t i = 0; i < names->count && status == LQ_OK; ++i) {
        status = lq_management_remove(
            session->management,
            lq_format(arena, "connections/%s",
                      lq_url_encode(arena, lq_array_pointer(names, i))));
    }
    until = lq_now_millis() + CLOSING_MILLIS;
    for (size_t i = 0;
         i < stage->count && status == LQ_OK && lq_now_millis() < until;) {
        struct lq_queue_stats stats;

        status = lq_queue_stats_read(session, stage->steps[i].name, &stats);
        if (stats.consumers == 0 || run_at(stage, i)->is_replaced) {
            ++i;
        } else if (status == LQ_OK) {
            status = lq_session_sleep(session, CLOSING_POLL_MILLIS);
        }
    }
    return status;
}

/*
 * Replaces the queues that are left. All reading comes before the closing: a
 * client that is back before the deletion makes the attempt fail.
 */
static enum lq_status attempt(const struct lq_stage *stage, bool *may_retry)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_array names = {.item_size = sizeof(const char *)};
    struct lq_array deletions = {.item_size = sizeof(struct lq_deletion)};
    enum lq_status status = find_connections(stage, &names);

    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_deletion deletion =
            lq_queue_deletion(stage->execution, &stage->steps[i]);

        if (!run_at(stage, i)->is_replaced) {
            lq_array_add(&deletions, &deletion, arena);
        }
    }
    *may_retry = status != LQ_OK;
    status = status == LQ_OK ? lq_check_leaders(stage) : status;
    status = status == LQ_OK ? lq_guard_bindings(stage) : status;
    if (status == LQ_OK) {
        status =
            lq_deletions_prepare(session, deletions.items, deletions.count);
    }
    status = status == LQ_OK ? close_connections(stage, &names) : status;
    if (status == LQ_OK) {
        status = lq_deletions_take(session, deletions.items, deletions.count,
                                   deletions.count);
        lq_note_deletions(stage->execution, deletions.items, deletions.count);
        *may_retry = !stage->execution->unverified;
    }
    return status;
}

enum lq_status lq_hand_over(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    const struct lq_diags before = *session->diags;
    enum lq_status status = lq_await_consumption(stage);
    bool may_retry = false;

    if (status != LQ_OK || handover->due > 0) {
        return status;
    }
    status = attempt(stage, &may_retry);
    handover->began = lq_now_millis();
    if (status != LQ_REFUSED || ++handover->attempts == MAX_ATTEMPTS ||
        !may_retry || lq_session_is_cancelled(session)) {
        return status;
    }
    lq_diags_rewind(session->diags, &before);
    handover->due = handover->began + RETRY_MILLIS;
    return LQ_OK;
}

/* Ends a trial that has failed. The rollback then brings the messages back. */
static enum lq_status restore(struct lq_execution *execution,
                              const struct lq_step *step)
{
    struct lq_session *const session = execution->session;
    enum lq_status status = lq_unbind_again(session, step);

    /* no consumer has taken a message */
    lq_queue_run_of(execution, step->name)->only_ready =
        lq_holds_nothing(&step->replaced->limits[LQ_ORIGINAL]);
    lq_observe_again(execution, step->name);
    if (status == LQ_OK) {
        status = lq_delete_stage(&(struct lq_stage){execution, step, 1});
    }
    status = status == LQ_OK ? lq_leader_settle(session) : status;
    return lq_worse(
        status,
        lq_session_refuse(
            session,
            "no consumer has attached to the new queue '%s'%s; lilyq has "
            "closed %s: most likely the application declares the former "
            "arguments (406), has a global prefetch (540) or does not "
            "reconnect, so read its log and restart it if it is idle",
            step->name, status == LQ_OK ? ", so the former queue is back" : "",
            step->handover->closed));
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
            stats.consumers == 0 &&
            (run_at(stage, i)->consumers > 0 || handover->resumes) &&
            (run_at(stage, i)->is_replaced || !step->replaced->why ||
             !stats.exists);

        if (read != LQ_OK) {
            return read;
        }
        if (is_deserted && is_over) {
            status = lq_worse(status, restore(execution, step));
        } else if (status == LQ_OK &&
                   (is_deserted || /* as in lq_leader_settle() */
                    (step->type == LQ_QUORUM &&
                     now < handover->began + LQ_QUORUM_SAVE_MILLIS))) {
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

    while (status == LQ_OK && stats.consumers < before) {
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
