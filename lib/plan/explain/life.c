#include "plan/explain/life.h"

#include "plan/v2/backoff.h"

#include <string.h>

static enum lq_spread spread_of(uint64_t delay, uint64_t nominal)
{
    if (delay == nominal) {
        return LQ_SPREAD_NOMINAL;
    }
    return delay < nominal ? LQ_SPREAD_LOWER : LQ_SPREAD_UPPER;
}

/* Fills in the stops of a retry, and adds its waits to the totals. */
static void fill_retry(struct lq_life *life, struct lq_retry *retry)
{
    const struct lq_logical *const logical = life->logical;
    const struct lq_attempt *const attempt =
        &logical->attempts[retry->number - 1];
    const uint64_t *const delays = attempt->delays_millis;
    const uint64_t chosen =
        life->event_id ? lq_backoff_select(logical->entry, life->event_id,
                                           (uint32_t)retry->number)
                       : 0;
    struct lq_entry without_jitter = *logical->entry;
    struct lq_attempt nominal;

    without_jitter.retry_jitter_ratio = 0;
    lq_backoff_attempt(&without_jitter, retry->number, &nominal);
    for (size_t i = 0; i < attempt->count; ++i) {
        retry->stops[i] = (struct lq_stop){
            .bucket = &logical->buckets[lq_bucket_index(logical, delays[i])],
            .spread = spread_of(delays[i], nominal.delays_millis[0]),
            .taken = chosen == 0 || chosen == delays[i],
        };
    }
    retry->stop_count = attempt->count;
    life->min_elapsed_millis += chosen ? chosen : delays[0];
    life->max_elapsed_millis += chosen ? chosen : delays[attempt->count - 1];
    retry->min_elapsed_millis = life->min_elapsed_millis;
    retry->max_elapsed_millis = life->max_elapsed_millis;
}

enum lq_status lq_life_build(const struct lq_logical *logical,
                             const char *event_id, struct lq_arena *arena,
                             struct lq_life *out)
{
    const size_t count = logical->attempt_count;
    struct lq_retry *const retries =
        lq_alloc_array(arena, count, sizeof(*retries));

    if (!retries) {
        return LQ_NOMEM;
    }
    *out = (struct lq_life){.logical = logical,
                            .event_id = event_id,
                            .retries = retries,
                            .retry_count = count};
    for (size_t i = 0; i < count; ++i) {
        retries[i].number = i + 1;
        fill_retry(out, &retries[i]);
    }
    return LQ_OK;
}

size_t lq_bucket_index(const struct lq_logical *logical, uint64_t delay_millis)
{
    size_t at = 0;

    while (at + 1 < logical->bucket_count &&
           logical->buckets[at].delay_millis < delay_millis) {
        ++at;
    }
    return at;
}

const struct lq_hand_off_header lq_headers[LQ_HEADER_COUNT] = {
    {"x-retry-count", "int32", LQ_HEADER_RETRY_COUNT},
    {"x-lily-failure-delivery-attempt", "int32", LQ_HEADER_DELIVERY_ATTEMPT},
    {"x-lily-rejection-code", "longstr", LQ_HEADER_REJECTION_CODE},
    {"x-lily-event-id", "longstr", LQ_HEADER_EVENT_ID},
    {"x-lily-schema-version", "longstr", LQ_HEADER_OWN},
    {"x-lily-content-kind", "longstr", LQ_HEADER_OWN},
    {"traceparent", "longstr", LQ_HEADER_OWN},
    {"tracestate", "longstr", LQ_HEADER_OWN},
};
