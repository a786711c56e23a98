#include "messages/transfer/order.h"

#include "core/base/clock.h"

#include <stdlib.h>

/* Before 4.0, a basic.nack for more messages requeues them in any order. */
#define NACK_MOST 32
/* With 32 commands in flight, a channel merges further ones by consumer. */
#define ROUND_NACKS 24
#define ROUND_MILLIS 10000 /* for the messages of a round to be ready */
#define CANCEL_MILLIS 5000 /* that a cancelled run still spends on this */

/* An unsettled message. */
struct order_slot {
    int64_t position;
    uint64_t tag;
    size_t index; /* among the unsettled, by tag */
};

struct order_run {
    const struct lq_rescue *rescue;
    struct order_slot *slots; /* by position */
    size_t count; /* of slots to requeue: those behind are in order of tags */
    size_t done;
    bool *requeued; /* by index */
    size_t lowest;  /* index that is not requeued */
};

size_t lq_order_search_size(int64_t requeues, size_t alike)
{
    /* each of those reads went one message further than the one before it */
    const size_t known = requeues > 1 ? (size_t)requeues : 1;

    return known > alike / 2 ? known : alike / 2;
}

bool lq_order_needs_copies(const struct lq_rescue *rescue)
{
    const size_t *const copies = rescue->copies.items;
    int64_t last = INT64_MIN;

    for (size_t i = 0; i < rescue->items.count; ++i) {
        const struct lq_rescue_item *const item = lq_rescue_item(rescue, i);

        last = !item->settled && item->position > last ? item->position : last;
    }
    for (size_t i = 0; i < rescue->copies.count; ++i) {
        const struct lq_rescue_item *const item =
            lq_rescue_item(rescue, copies[i]);

        if (item->copy_held) {
            continue;
        }
        if (item->position < last || rescue->mixed) {
            return true;
        }
        last = item->position;
    }
    return false;
}

static int by_position(const void *left, const void *right)
{
    const struct order_slot *const a = left;
    const struct order_slot *const b = right;

    return (a->position > b->position) - (a->position < b->position);
}

static enum lq_status plan(struct order_run *run)
{
    const struct lq_rescue *const rescue = run->rescue;
    struct lq_arena *const arena = rescue->session->diags->arena;
    size_t count = 0;

    run->slots =
        lq_alloc_array(arena, rescue->items.count, sizeof(*run->slots));
    run->requeued =
        lq_alloc_array(arena, rescue->items.count + 1, sizeof(bool));
    if (!run->slots || !run->requeued) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < rescue->items.count; ++i) {
        const struct lq_rescue_item *const item = lq_rescue_item(rescue, i);

        if (!item->settled) {
            run->slots[count] =
                (struct order_slot){item->position, item->tag, count};
            ++count;
        }
    }
    qsort(run->slots, count, sizeof(*run->slots), by_position);
    for (size_t i = 1; i < count; ++i) {
        run->count = run->slots[i].tag < run->slots[i - 1].tag ? i : run->count;
    }
    return LQ_OK;
}

/* Sends one basic.nack: for several messages if they have the lowest tags. */
static enum lq_status nack_next(struct order_run *run)
{
    const bool multiple = run->slots[run->done].index == run->lowest;
    const size_t end = run->done + (multiple ? NACK_MOST : 1);

    do {
        run->requeued[run->slots[run->done++].index] = true;
        while (run->requeued[run->lowest]) {
            ++run->lowest;
        }
    } while (run->done < end && run->done < run->count &&
             run->slots[run->done].index == run->lowest);
    return lq_consumer_put_back(run->rescue->consumer,
                                run->slots[run->done - 1].tag, multiple);
}

/* `stats` is the queue's count before the round, and then the one after it. */
static enum lq_status run_round(struct order_run *run,
                                struct lq_queue_stats *stats, bool *kept)
{
    const uint64_t until = lq_now_millis() + ROUND_MILLIS;
    const size_t first = run->done;
    uint64_t expected = stats->ready;
    enum lq_status status = LQ_OK;

    for (size_t i = 0;
         i < ROUND_NACKS && run->done < run->count && status == LQ_OK; ++i) {
        status = nack_next(run);
    }
    expected += run->done - first;
    while (status == LQ_OK && stats->ready < expected &&
           lq_now_millis() < until) {
        lq_sleep(1);
        lq_consumer_heartbeat(run->rescue->consumer);
        status = lq_queue_stats_read(run->rescue->session,
                                     run->rescue->queue->name, stats);
    }
    *kept = stats->ready >= expected;
    return status;
}

enum lq_status lq_order_restore(const struct lq_rescue *rescue, uint64_t until,
                                bool *kept)
{
    struct order_run run = {.rescue = rescue};
    struct lq_queue_stats stats;
    enum lq_status status = plan(&run);

    *kept = true;
    if (status == LQ_OK) {
        status =
            lq_queue_stats_read(rescue->session, rescue->queue->name, &stats);
    }
    while (status == LQ_OK && *kept && run.done < run.count &&
           lq_now_millis() < until) {
        status = run_round(&run, &stats, kept);
        if (lq_session_is_cancelled(rescue->session) &&
            until > lq_now_millis() + CANCEL_MILLIS) {
            until = lq_now_millis() + CANCEL_MILLIS;
        }
    }
    *kept = *kept && status == LQ_OK && run.done == run.count;
    return status;
}
