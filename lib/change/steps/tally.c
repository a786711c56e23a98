/*
 * Counts a queue after messages have moved to it, and explains what it lacks.
 *
 * A new queue is counted twice: after the move, and at the end of the run. A
 * client may have consumed by then, so a low second count is only a warning,
 * unless the queue is gone or a policy has given it a lower length limit.
 */
#include "change/steps/stage.h"

#include "broker/read/source.h"
#include "change/steps/leader.h"
#include "change/steps/move.h"
#include "change/steps/private_copy.h"
#include "change/steps/temporary.h"
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/policy/risk.h"
#include "messages/transfer/poll.h"

#include <inttypes.h>

#define REQUEUE_MILLIS 5000 /* for the messages that made room to be ready */

/* The messages that a holder of a replaced queue must have. */
struct tally {
    struct lq_execution *execution;
    const struct lq_replaced *item;
    enum lq_holder holder;
    const char *queue;               /* of the holder */
    struct lq_queue_run *run;        /* of the holder */
    const struct lq_inspection *got; /* what is known of the messages */
    uint64_t expected;
    uint64_t gone; /* from the new queue, between two moves of one backlog */
    bool had_consumers; /* before the move */
    bool is_last;       /* the queue has been in service since its count */
    /* Those that its TTL has deleted while the run kept consumers away. */
    uint64_t overdue;
};

static struct tally tally_of(struct lq_execution *execution,
                             const struct lq_step *step, const char *queue)
{
    return (struct tally){.execution = execution,
                          .item = step->replaced,
                          .queue = queue,
                          .holder = lq_is_temporary(queue) ? LQ_TEMPORARY
                                                           : LQ_ORIGINAL,
                          .run = lq_queue_run_of(execution, queue),
                          .got = &lq_queue_run_of(execution, queue)->got};
}

/* The moved messages whose TTL has ended, less those reported before. */
static uint64_t count_due(const struct lq_queue_run *run)
{
    const struct lq_expiry *const all = run->expiries.items;
    const uint64_t now = lq_now_millis();
    uint64_t due = 0;

    for (size_t i = 0; i < run->expiries.count; ++i) {
        due += all[i].at <= now ? all[i].messages : 0;
    }
    return due - run->expired;
}

/* Nothing tells how old the earlier messages are, so any of them may be due. */
static uint64_t most_expired(const struct tally *tally)
{
    const bool has_ttl =
        tally->got->with_ttl > 0 ||
        lq_explaining_ttl(tally->item, &tally->item->limits[tally->holder]) !=
            LQ_UNLIMITED;

    return count_due(tally->run) + (has_ttl ? tally->run->earlier : 0);
}

static uint64_t bytes_of(const struct lq_inspection *messages,
                         const struct lq_queue_limits *limits)
{
    return messages->body_bytes +
           (limits->counts_headers ? messages->property_bytes : 0);
}

/*
 * What a queue with drop-head drops for messages that arrived during the
 * migration, as it would in service. An excess shows that messages arrived only
 * if the backlog alone fits, or if the old queue kept to the same limit and no
 * message has grown since. A full queue still keeps as many messages as fit.
 */
static uint64_t most_displaced(const struct tally *tally)
{
    const struct lq_replaced *const item = tally->item;
    const struct lq_queue_limits *const limits = &item->limits[LQ_ORIGINAL];
    const struct lq_inspection *const backlog = &tally->run->backlog;
    const struct lq_inspection *const got = tally->got;
    /* once an earlier run has deleted the old queue, its limits are unknown */
    const bool was_capped =
        (item->why || item->reverted) && item->former.drops_head;
    const bool grew =
        item->grows || (limits->counts_headers && got->empty_tables > 0);
    uint64_t kept = limits->messages;

    if (tally->holder == LQ_TEMPORARY || !limits->drops_head ||
        (item->renames && tally->run->earlier > 0) ||
        (backlog->messages > limits->messages &&
         (!was_capped || item->former.messages > limits->messages)) ||
        (bytes_of(backlog, limits) > limits->bytes &&
         (!was_capped || grew || item->former.bytes > limits->bytes))) {
        return 0;
    }
    /* the size of other messages than the moved ones is unknown */
    if (tally->is_last || tally->run->earlier > 0 ||
        tally->expected > tally->run->took ||
        bytes_of(got, limits) > limits->bytes) {
        kept = lq_min(kept, limits->bytes / got->largest_message);
    }
    return tally->expected - lq_min(tally->expected, kept);
}

/* Writes the rescue file. Returns "", or a clause that says what it lacks. */
static const char *save_copy(const struct tally *tally)
{
    struct lq_session *const session = tally->execution->session;

    if (!lq_queue_copy_save(session, tally->item->planned[LQ_ORIGINAL]->name)) {
        return "; there was no room for a complete copy";
    }
    return tally->run->earlier == 0
               ? ""
               : lq_format(session->diags->arena,
                           "; no copy has the %s that it held before the move",
                           lq_counted(session->diags->arena,
                                      tally->run->earlier, "message"));
}

/*
 * Whether the queue may be gone, or have got a limit that drops messages. No
 * count shows a client that has come, taken messages and left.
 */
static bool may_have_dropped(const struct tally *tally)
{
    const struct lq_client *const client = tally->execution->session->client;
    struct lq_live live;
    struct lq_policies policies;

    if (lq_live_ask(client->management, client->vhost,
                    &(struct lq_live_wants){.policies = true}, client->diags,
                    &live) != LQ_OK ||
        !lq_live_queue(&live, tally->queue) ||
        lq_policies_init(&policies, &live, live.arena) != LQ_OK) {
        return true;
    }
    struct lq_queue_limits now =
        lq_limits_of_live(lq_live_queue(&live, tally->queue), &policies);
    return lq_risks_between(&tally->item->limits[LQ_ORIGINAL], &now) &
           (LQ_RISK_DROPS_OVER_LENGTH | LQ_RISK_DROPS_OVER_BYTES);
}

/*
 * Writes and marks the rescue file of a queue that has lost a `share` of its
 * messages. The run fails, but only after its steps, which put the queue back
 * in service.
 */
static enum lq_status report_loss(const struct tally *tally, const char *share)
{
    struct lq_session *const session = tally->execution->session;
    struct lq_queue_copy *const copy = lq_map_get(
        &session->copy->by_name, tally->item->planned[LQ_ORIGINAL]->name);

    if (copy) {
        copy->has_loss = copy->needs_mark = true;
    }
    tally->execution->has_loss = true;
    lq_session_refuse(
        session, "queue '%s' lacks %s: %s%s", tally->queue, share,
        tally->overdue
            ? "its TTL has ended while the run kept its consumers away"
            : "the broker has dropped or dead-lettered them, or a client "
              "has taken them",
        save_copy(tally));
    return lq_private_copy_mark(session);
}

/* Reports the `missing` messages. Unless expiry excuses them, they stay in a
 * file. */
static enum lq_status judge(const struct tally *tally, uint64_t missing)
{
    struct lq_session *const session = tally->execution->session;
    const char *const share = lq_format(
        session->diags->arena, "%" PRIu64 " of %s", missing,
        lq_counted(session->diags->arena, tally->expected, "message"));
    const uint64_t expired = tally->overdue ? 0 : most_expired(tally);

    tally->run->gave += missing;
    tally->run->expired += lq_min(missing, count_due(tally->run));
    if (missing <= expired) {
        lq_warning(session->diags, NULL,
                   "%s expired in queue '%s' during the run", share,
                   tally->queue);
    } else if (missing - expired <= most_displaced(tally)) {
        struct lq_queue_copy *const copy = lq_map_get(
            &session->copy->by_name, tally->item->planned[LQ_ORIGINAL]->name);

        if (copy) {
            copy->has_loss = true;
        }
        lq_warning(session->diags, NULL,
                   "queue '%s' is full with what arrived during the migration, "
                   "and has dropped the oldest %s%s",
                   tally->queue, share, save_copy(tally));
    } else if ((tally->is_last || missing - expired <= tally->gone) &&
               !tally->overdue && !may_have_dropped(tally)) {
        lq_warning(session->diags, NULL,
                   "%s have left queue '%s' since they were moved and counted: "
                   "restore their copy only if no consumer has taken them%s",
                   share, tally->queue, save_copy(tally));
    } else {
        return report_loss(tally, share);
    }
    return LQ_OK;
}

/*
 * Adds the moved messages that the holder keeps until their delivery time to
 * `*found`. The totals decide, since the broker has its own clock.
 */
static enum lq_status count_delayed(const struct tally *tally, uint64_t *found)
{
    const struct lq_inspection *const got = &tally->run->got;
    struct lq_depth depth = lq_depth_of(tally->queue);

    if (*found >= tally->expected || got->timed == 0 ||
        !lq_may_get_delayed(tally->execution,
                            &tally->item->limits[tally->holder])) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_depth_wait(tally->execution->session, &depth, 1, LQ_DEPTH_FRESH);

    if (depth.fresh) {
        *found = lq_max(*found, lq_min(*found + got->timed, depth.total.value));
    } else {
        *found += got->delayed;
    }
    return status;
}

/* Compares the holder with what is expected, beginning with a recent count. */
static enum lq_status count(const struct tally *tally,
                            struct lq_queue_stats stats)
{
    struct lq_session *const session = tally->execution->session;
    const struct lq_queue_limits *const limits =
        &tally->item->limits[tally->holder];
    struct lq_queue_run *const run = tally->run;
    struct lq_poll poll =
        lq_poll_of(session, REQUEUE_MILLIS, LQ_QUICK_POLL_MILLIS);
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        if (poll.rounds > 1) {
            status = lq_queue_stats_read(session, tally->queue, &stats);
        } else if (limits->quorum && !lq_stats_are_proven(&stats)) {
            status = lq_leader_check(session, &tally->queue, 1);
            status = status == LQ_OK
                         ? lq_queue_stats_read(session, tally->queue, &stats)
                         : status;
        }
        poll.is_done =
            stats.ready + tally->gone >= tally->expected || run->excess == 0;
    }
    run->has_others = stats.consumers > 0 || stats.ready != run->took;
    /* a delayed retry hides the messages that made room */
    if (status != LQ_OK || (run->excess > 0 && limits->delays_requeues)) {
        return status;
    }
    /* consumers are expected, and the move has left room for each message */
    if (tally->item->is_live && tally->holder == LQ_ORIGINAL) {
        return LQ_OK;
    }
    uint64_t found = stats.ready;

    status = count_delayed(tally, &found);
    if (status != LQ_OK) {
        return status;
    }
    run->has_others = stats.consumers > 0 || found != run->took;
    /* newer messages may have taken the place of expired ones */
    found = lq_min(found, tally->expected - tally->overdue);
    if (found < tally->expected &&
        (stats.consumers > 0 || tally->had_consumers)) {
        lq_warning(session->diags, NULL,
                   "queue '%s' has consumers, so the moved messages cannot be "
                   "counted, and their copy is kept%s",
                   tally->queue, save_copy(tally));
        return LQ_OK;
    }
    if (found < tally->expected) {
        status = judge(tally, tally->expected - found);
    }
    run->counted = found;
    run->counted_at = lq_now_millis();
    return status;
}

enum lq_status lq_count_target(const struct lq_move *move,
                               struct lq_queue_stats after)
{
    const struct lq_queue_stats *const before = &move->target_before;
    struct tally tally = tally_of(move->execution, move->step, move->step->to);
    struct lq_queue_run *const run = tally.run;
    const uint64_t gone =
        move->continues ? run->counted - lq_min(run->counted, before->ready)
                        : 0;

    run->earlier = move->continues ? run->earlier : before->ready;
    /* clients may take from the new queue, but not from the temporary queue */
    tally.gone = tally.holder == LQ_ORIGINAL ? gone : 0;
    tally.expected = before->ready + move->moved + gone;
    tally.had_consumers = before->consumers > 0;
    return count(&tally, after);
}

/* The queue that a step has put back in service, if it was counted before. */
static const char *finished_queue(const struct lq_stage *all, size_t index)
{
    const struct lq_step *const step = &all->steps[index];

    return lq_step_finishes(step) &&
                   lq_queue_run_of(all->execution, step->partner)->counted > 0
               ? step->partner
               : NULL;
}

enum lq_status lq_count_again(const struct lq_stage *all)
{
    struct lq_queue_stats *stats = NULL;
    const enum lq_status counted = lq_count_stage(all, finished_queue, &stats);
    enum lq_status status = counted == LQ_REFUSED ? LQ_OK : counted;

    for (size_t i = 0; i < all->count && status == LQ_OK; ++i) {
        const char *const queue = finished_queue(all, i);

        /* the queues before one that cannot be counted are still judged */
        if (!queue || (counted != LQ_OK && !stats[i].exists)) {
            continue;
        }
        struct tally tally = tally_of(all->execution, &all->steps[i], queue);

        tally.expected = tally.run->counted;
        tally.is_last = true;
        /* no run could avoid what expires sooner, and the review warns of it */
        if (tally.item->drops_expired &&
            lq_now_millis() - tally.run->counted_at > LQ_RUN_MILLIS) {
            tally.overdue = lq_min(tally.expected, count_due(tally.run));
        }
        status = count(&tally, stats[i]);
    }
    return lq_worse(status, counted);
}

enum lq_status lq_count_returned(struct lq_execution *execution,
                                 const struct lq_step *step)
{
    struct tally tally = tally_of(execution, step, step->name);
    const struct lq_replaced *const item = step->replaced;
    const struct lq_queue_limits *const limits = &item->limits[LQ_TEMPORARY];
    const struct lq_inspection *const held =
        &lq_queue_run_of(execution, step->partner)->got;
    enum lq_status status = LQ_OK;

    tally.expected = tally.run->earlier + tally.run->took;
    tally.got = tally.got->messages > 0 ? tally.got : held;
    if (tally.run->depth.empty && tally.run->gave < tally.expected) {
        status = judge(&tally, tally.expected - tally.run->gave);
    }
    if (!limits->in_force.policy.policy &&
        !limits->in_force.operator_policy.policy) {
        return status;
    }
    /* what a full queue has dropped or rejected cannot be counted */
    if ((lq_has_lowest_length(item) && held->messages >= limits->messages) ||
        (lq_has_lowest_size(item) &&
         bytes_of(held, limits) + held->largest_body > limits->bytes)) {
        execution->has_loss = true;
        lq_session_refuse(
            execution->session,
            "queue '%s' was full with %s, at a limit that queue '%s' does not "
            "have: an unknown number of later messages may be lost",
            step->name,
            lq_counted(execution->session->diags->arena, held->messages,
                       "message"),
            step->partner);
    }
    return status;
}

void lq_warn_of_expiry(struct lq_execution *execution, const char *queue)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, queue);

    if (!run->warned_of_expiry) {
        lq_warning(execution->session->diags, NULL,
                   "messages for queue '%s' may have expired while they waited "
                   "in its temporary queue: those went to its dead-letter "
                   "exchange, or are lost if it has none",
                   queue);
    }
    run->warned_of_expiry = true;
}
