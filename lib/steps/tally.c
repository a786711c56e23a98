/* Counts a queue after messages have moved to it, and explains what it lacks.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/text.h"
#include "steps/leader.h"
#include "steps/private_copy.h"
#include "steps/temporary.h"

#include <inttypes.h>

#define REQUEUE_MILLIS 5000 /* for the messages that made room to be ready */
#define POLL_MILLIS 100

/* The messages that a holder of a replaced queue must have. */
struct tally {
    struct lq_execution *execution;
    const struct lq_replaced *item;
    enum lq_holder holder;
    struct lq_queue_run *run;        /* of the holder */
    const struct lq_inspection *got; /* what is known of the messages */
    uint64_t earlier;                /* that it had before the move */
    uint64_t expected;
};

static struct tally tally_of(struct lq_execution *execution,
                             const struct lq_step *step, const char *queue)
{
    return (struct tally){.execution = execution,
                          .item = step->replaced,
                          .holder = lq_is_temporary(queue) ? LQ_TEMPORARY
                                                           : LQ_ORIGINAL,
                          .run = lq_queue_run_of(execution, queue),
                          .got = &lq_queue_run_of(execution, queue)->got};
}

/* A temporary queue's TTL explains nothing unless the queue has that TTL too.
 */
static uint64_t most_expired(const struct tally *tally)
{
    const uint64_t elapsed = lq_now_millis() - tally->run->filled_since;
    const struct lq_replaced *const item = tally->item;
    const struct lq_inspection *const got = tally->got;
    const uint64_t ttl = item->limits[tally->holder].ttl_millis;
    const bool has_ttl =
        ttl != LQ_UNLIMITED && (ttl >= item->limits[LQ_ORIGINAL].ttl_millis ||
                                ttl >= item->former.ttl_millis);

    if (has_ttl && ttl <= elapsed) {
        return UINT64_MAX;
    }
    /* nothing tells how old the earlier messages are */
    if (got->with_ttl == 0 || got->shortest_ttl > elapsed) {
        return has_ttl || got->with_ttl > 0 ? tally->earlier : 0;
    }
    return tally->earlier +
           (elapsed > LQ_EXPIRY_HORIZON_MILLIS ? got->with_ttl : got->expiring);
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
        (item->renames && tally->earlier > 0) ||
        (backlog->messages > limits->messages &&
         (!was_capped || item->former.messages > limits->messages)) ||
        (bytes_of(backlog, limits) > limits->bytes &&
         (!was_capped || grew || item->former.bytes > limits->bytes))) {
        return 0;
    }
    if ((tally->earlier > 0 || bytes_of(got, limits) > limits->bytes) &&
        limits->bytes / got->largest_message < kept) {
        kept = limits->bytes / got->largest_message;
    }
    return tally->expected > kept ? tally->expected - kept : 0;
}

/* Writes the rescue file. Returns "", or a clause that says what it lacks. */
static const char *save_copy(const struct tally *tally)
{
    struct lq_session *const session = tally->execution->session;

    if (!lq_queue_copy_save(session, tally->item->planned[LQ_ORIGINAL]->name)) {
        return "; there was no room for a complete copy";
    }
    return tally->earlier == 0
               ? ""
               : lq_format(session->diags->arena,
                           "; no copy has the %s that it held before the move",
                           lq_counted(session->diags->arena, tally->earlier,
                                      "message"));
}

/* Reports the `missing` messages. All but expired messages stay in a file. */
static void judge(const struct tally *tally, uint64_t missing)
{
    struct lq_session *const session = tally->execution->session;
    const char *const queue = tally->item->planned[tally->holder]->name;
    const char *const share = lq_format(
        session->diags->arena, "%" PRIu64 " of %s", missing,
        lq_counted(session->diags->arena, tally->expected, "message"));
    const uint64_t expired = most_expired(tally);

    if (missing <= expired) {
        lq_warning(session->diags, NULL,
                   "%s expired in queue '%s' during the run", share, queue);
    } else if (missing - expired <= most_displaced(tally)) {
        lq_warning(session->diags, NULL,
                   "queue '%s' is full with what arrived during the migration, "
                   "and has dropped the oldest %s%s",
                   queue, share, save_copy(tally));
    } else {
        tally->execution->has_loss = true;
        (void)lq_session_refuse(
            session,
            "queue '%s' lacks %s: the broker has dropped or dead-lettered "
            "them, or a client has taken them%s",
            queue, share, save_copy(tally));
    }
}

enum lq_status lq_count_target(struct lq_execution *execution,
                               const struct lq_step *step, uint64_t earlier,
                               uint64_t moved)
{
    struct lq_session *const session = execution->session;
    struct tally tally = tally_of(execution, step, step->to);
    const struct lq_queue_limits *const limits =
        &step->replaced->limits[tally.holder];
    const uint64_t until = lq_now_millis() + REQUEUE_MILLIS;
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, step->to, &stats);

    tally.earlier = earlier;
    tally.expected = earlier + moved;
    if (status == LQ_OK && limits->quorum && !lq_stats_are_proven(&stats)) {
        status = lq_leader_check(session, &step->to, 1);
        status = status == LQ_OK
                     ? lq_queue_stats_read(session, step->to, &stats)
                     : status;
    }
    while (status == LQ_OK && stats.ready < tally.expected &&
           tally.run->excess > 0 && lq_now_millis() < until) {
        status = lq_session_sleep(session, POLL_MILLIS);
        status = status == LQ_OK
                     ? lq_queue_stats_read(session, step->to, &stats)
                     : status;
    }
    /* consumers that are back take messages, and a delayed retry hides them */
    if (status == LQ_OK && stats.ready < tally.expected &&
        stats.consumers == 0 &&
        !(tally.run->excess > 0 && limits->delays_requeues)) {
        judge(&tally, tally.expected - stats.ready);
        tally.run->gave += tally.expected - stats.ready;
    }
    return status;
}

void lq_count_returned(struct lq_execution *execution,
                       const struct lq_step *step)
{
    struct tally tally = tally_of(execution, step, step->name);
    const struct lq_replaced *const item = step->replaced;
    const struct lq_queue_limits *const limits = &item->limits[LQ_TEMPORARY];
    const struct lq_inspection *const held =
        &lq_queue_run_of(execution, step->partner)->got;

    tally.earlier = tally.run->earlier;
    tally.expected = tally.earlier + tally.run->took;
    tally.got = tally.got->messages > 0 ? tally.got : held;
    if (tally.run->depth.empty && tally.run->gave < tally.expected) {
        judge(&tally, tally.expected - tally.run->gave);
    }
    if (!limits->in_force.policy.policy &&
        !limits->in_force.operator_policy.policy) {
        return;
    }
    /* what a full queue has dropped or rejected cannot be counted */
    if ((lq_has_lowest_length(item) && held->messages >= limits->messages) ||
        (lq_has_lowest_size(item) &&
         bytes_of(held, limits) + held->largest_body > limits->bytes)) {
        execution->has_loss = true;
        (void)lq_session_refuse(
            execution->session,
            "queue '%s' was full with %s, at a limit that queue '%s' does not "
            "have: an unknown number of later messages may be lost",
            step->name,
            lq_counted(execution->session->diags->arena, held->messages,
                       "message"),
            step->partner);
    }
}
