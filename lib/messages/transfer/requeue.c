#include "messages/transfer/requeue.h"

#include "core/base/clock.h"
#include "messages/transfer/copy_marks.h"
#include "messages/transfer/room.h"

#define POLL_MILLIS 5
#define STEADY_MILLIS 5000 /* without a change, before a count is final */
#define APPLY_MILLIS 30000 /* for a quorum queue to apply the requeue */
#define WATCH_MILLIS 1000  /* to see whether somebody takes messages */
/* A TTL is short up to this, plus a multiple of the read's duration. */
#define SHORT_TTL_MILLIS 120000
#define SHORT_TTL_READS 10
/* Others may take so many times more than they were seen to, and one more. */
#define TAKEN_FACTOR 4

/* The queue's TTL or the message's own, whichever is less; or LQ_UNLIMITED. */
static uint64_t ttl_of(struct lq_rescue *rescue,
                       const struct lq_rescue_item *item)
{
    const uint64_t of_queue = rescue->queue->limits.ttl_millis;
    struct lq_message message;

    return lq_rescue_read(rescue, item, &message)
               ? lq_message_ttl(&message, of_queue)
               : of_queue;
}

/* The number of requeued messages with a TTL below `millis`. */
static size_t count_expiring(struct lq_rescue *rescue, uint64_t millis)
{
    size_t count = 0;

    for (size_t i = 0; i < rescue->items.count; ++i) {
        const struct lq_rescue_item *const item = lq_rescue_item(rescue, i);

        count += !item->settled && ttl_of(rescue, item) < millis;
    }
    return count;
}

/*
 * From 4.0 to 4.2, a message that was never requeued shows the count that it
 * had in its former queue. The first messages' counts are true, so none that
 * was deleted had a lower count than all of these.
 */
static int64_t least_count_at_head(const struct lq_rescue *rescue,
                                   size_t missing)
{
    size_t left = rescue->queue->cost.kind == LQ_COST_FREE ? 0 : missing;
    int64_t least = INT64_MAX;

    for (size_t i = 0; i < rescue->items.count && left > 0; ++i) {
        const struct lq_rescue_item *const item = lq_rescue_item(rescue, i);

        if (!item->settled) {
            least = item->count < least ? item->count : least;
            --left;
        }
    }
    return least;
}

/* The messages that a delivery limit would have deleted. */
struct suspects {
    size_t count;
    int64_t lowest; /* of their delivery counts */
};

/* Those with the highest counts: as few as explain `missing`. */
static struct suspects find_suspects(const struct lq_rescue *rescue,
                                     size_t missing)
{
    int64_t next = least_count_at_head(rescue, missing);
    struct suspects found = {0};

    while (found.count < missing && next >= 0) {
        found = (struct suspects){.lowest = next};
        next = -1;
        for (size_t i = 0; i < rescue->items.count; ++i) {
            const struct lq_rescue_item *const item = lq_rescue_item(rescue, i);
            const int64_t count = item->settled ? -1 : item->count;

            if (count >= found.lowest) {
                ++found.count;
            } else if (count > next) {
                next = count;
            }
        }
    }
    return found;
}

/* Whether new messages may have pushed the missing ones out of a full queue. */
static bool may_overflow(const struct lq_requeue *requeue, uint64_t ready,
                         size_t missing)
{
    const struct lq_queue_limits *const limits =
        &requeue->rescue->queue->limits;
    const bool may_be_full = !limits->known || limits->bytes != LQ_UNLIMITED;

    return limits->drops_head && (ready >= limits->messages ||
                                  (may_be_full && missing <= requeue->arrived));
}

/* The verdict when `missing` of the requeued messages are not among `ready`. */
static enum lq_requeue_end judge_short(const struct lq_requeue *requeue,
                                       uint64_t ready, size_t missing,
                                       struct suspects suspects)
{
    struct lq_rescue *const rescue = requeue->rescue;
    const size_t short_lived = count_expiring(
        rescue, SHORT_TTL_MILLIS + SHORT_TTL_READS * requeue->held_millis);
    /* arrivals can make up for some of the messages that a limit deleted */
    const bool fits_a_limit = suspects.count < 2 * missing &&
                              (requeue->counted || suspects.lowest > 0);
    /* where a requeue is free, a hidden TTL or delayed retry is likelier */
    const bool may_expire =
        (!rescue->queue->limits.known && !requeue->counted) ||
        count_expiring(rescue, LQ_UNLIMITED) >= missing;

    /* unread messages are gone too: a purge, or the 0 of a slow leader */
    if (ready == 0 && requeue->before.ready > 0 && requeue->counted &&
        !requeue->joined && !requeue->shared && requeue->taken == 0 &&
        short_lived == 0) {
        return LQ_REQUEUE_UNSEEN;
    }
    if (requeue->joined || missing > requeue->held ||
        may_overflow(requeue, ready, missing) || short_lived >= missing) {
        return LQ_REQUEUE_SENT;
    }
    if (requeue->shared || requeue->taken > 0) {
        return requeue->counted && missing > TAKEN_FACTOR * requeue->taken + 1
                   ? LQ_REQUEUE_UNSEEN
                   : LQ_REQUEUE_SENT;
    }
    return fits_a_limit || !may_expire ? LQ_REQUEUE_SHORT : LQ_REQUEUE_SENT;
}

/* The verdict when the queue has all that is expected, and `surplus` more. */
static enum lq_requeue_end judge_complete(const struct lq_requeue *requeue,
                                          uint64_t surplus)
{
    /* either the leader was away, or these are new messages */
    if (requeue->was_empty && requeue->held > 0 &&
        !requeue->rescue->queue->limits.delays_requeues) {
        return LQ_REQUEUE_UNSEEN;
    }
    return surplus == 0 ? LQ_REQUEUE_VERIFIED : LQ_REQUEUE_SENT;
}

/*
 * Whether this run's copies may be why messages are gone. Those that it could
 * not copy are missing for another reason.
 */
static bool may_have_displaced(const struct lq_requeue *requeue, size_t missing)
{
    const struct lq_rescue *const rescue = requeue->rescue;

    return rescue->copied + rescue->doubtful > 0 &&
           lq_copies_may_displace(rescue->queue) &&
           (requeue->vanished > 0 || missing > rescue->uncopied);
}

struct lq_requeue_verdict lq_requeue_judge(const struct lq_requeue *requeue,
                                           uint64_t ready)
{
    const uint64_t expected = requeue->before.ready + requeue->held;
    const size_t missing = ready < expected ? (size_t)(expected - ready) : 0;
    const struct suspects suspects = find_suspects(requeue->rescue, missing);

    if (may_have_displaced(requeue, missing)) {
        return (struct lq_requeue_verdict){
            .end = LQ_REQUEUE_DISPLACED,
            .missing = missing + (size_t)requeue->vanished};
    }
    return (struct lq_requeue_verdict){
        .end = missing > 0 ? judge_short(requeue, ready, missing, suspects)
                           : judge_complete(requeue, ready - expected),
        .missing = missing,
        .lowest_count = suspects.lowest,
        .by_zero = ready == 0};
}

static enum lq_status recount(const struct lq_requeue *requeue,
                              struct lq_queue_stats *out)
{
    lq_sleep(POLL_MILLIS);
    return lq_queue_stats_read(requeue->rescue->session,
                               requeue->rescue->queue->name, out);
}

/* A quorum queue counts a cancelled consumer while that holds a message. */
static bool is_applied(const struct lq_requeue *requeue,
                       const struct lq_queue_stats *stats)
{
    return requeue->rescue->queue->rules.type == LQ_QUORUM &&
           stats->consumers <= requeue->followers;
}

/*
 * The count at the moment of the requeue is the one to judge by: later, new
 * messages can make up for deleted ones. A 0 may be that of a missing leader.
 */
static bool is_final(const struct lq_requeue *requeue,
                     const struct lq_queue_stats *stats, uint64_t steady_millis)
{
    const bool complete = stats->ready >= requeue->before.ready + requeue->held;

    if (!stats->exists) {
        return true;
    }
    if (is_applied(requeue, stats)) {
        return complete || stats->ready > 0 || steady_millis >= STEADY_MILLIS;
    }
    if (requeue->shared || requeue->rescue->queue->rules.type == LQ_CLASSIC) {
        return complete || steady_millis >= STEADY_MILLIS;
    }
    return steady_millis >= (complete || requeue->forced || requeue->taken > 0
                                 ? STEADY_MILLIS
                                 : APPLY_MILLIS);
}

/* `*last` is the previous count that came from the leader. */
static void note_taken(struct lq_requeue *requeue,
                       const struct lq_queue_stats *stats, uint64_t *last)
{
    /* a client that polls takes the last message as it took the others */
    if (lq_stats_are_proven(stats) || *last == 1) {
        requeue->taken += stats->ready < *last ? *last - stats->ready : 0;
        *last = stats->ready;
    }
}

static enum lq_status await_final(struct lq_requeue *requeue,
                                  struct lq_queue_stats *out)
{
    uint64_t changed_at = lq_now_millis();
    uint64_t most = requeue->before.ready;
    uint64_t last = most;
    enum lq_status status = LQ_OK;

    do {
        status = recount(requeue, out);
        if (out->ready > most && most < requeue->before.ready + requeue->held) {
            most = out->ready;
            changed_at = lq_now_millis();
        }
        note_taken(requeue, out, &last);
        requeue->was_empty |= !lq_stats_are_proven(out);
    } while (status == LQ_OK &&
             !is_final(requeue, out, lq_now_millis() - changed_at));
    return status;
}

/* A client that polls with basic.get shows only by what it takes. */
static enum lq_status watch_for_others(struct lq_requeue *requeue,
                                       uint64_t ready)
{
    const uint64_t until = lq_now_millis() + WATCH_MILLIS;
    struct lq_queue_stats stats;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && ready > 0 && lq_now_millis() < until) {
        status = recount(requeue, &stats);
        requeue->joined |= !is_applied(requeue, &stats);
        note_taken(requeue, &stats, &ready);
    }
    return status;
}

/* Passes the verdict on to the rescue, which reports it. */
static enum lq_requeue_end conclude(const struct lq_requeue *requeue,
                                    uint64_t ready)
{
    const struct lq_requeue_verdict verdict = lq_requeue_judge(requeue, ready);

    requeue->rescue->missing = verdict.missing;
    requeue->rescue->lowest_count = verdict.lowest_count;
    requeue->rescue->by_zero = verdict.by_zero;
    return verdict.end;
}

enum lq_status lq_requeue_await(struct lq_requeue *requeue,
                                enum lq_requeue_end *end)
{
    const struct lq_queue_info *const queue = requeue->rescue->queue;
    struct lq_queue_stats stats;
    enum lq_status status = await_final(requeue, &stats);
    const bool complete = stats.ready >= requeue->before.ready + requeue->held;

    *end = LQ_REQUEUE_UNSEEN;
    if (status != LQ_OK || !stats.exists) {
        return status;
    }
    if (!complete && queue->limits.delays_requeues) {
        *end = LQ_REQUEUE_SENT;
    } else if (complete || requeue->shared || requeue->taken > 0) {
        *end = conclude(requeue, stats.ready);
    } else if (is_applied(requeue, &stats)) {
        status = watch_for_others(requeue, stats.ready);
        if (status == LQ_OK) {
            *end = conclude(requeue, requeue->was_empty ? 0 : stats.ready);
        }
    }
    return status;
}
