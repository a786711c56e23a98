#include "core/policy/risk.h"

#include "core/base/text.h"

static unsigned if_lower(uint64_t after, uint64_t before, enum lq_risk risk)
{
    return after < before ? (unsigned)risk : 0;
}

static unsigned length_risks(const struct lq_queue_limits *before,
                             const struct lq_queue_limits *after)
{
    /* a queue that rejects publishes may hold more than its limit */
    const uint64_t messages =
        before->drops_head ? before->messages : LQ_UNLIMITED;
    const uint64_t bytes = before->drops_head ? before->bytes : LQ_UNLIMITED;

    /* a classic queue applies a new limit before a new overflow */
    if (after->drops_head || (!after->quorum && before->drops_head)) {
        return if_lower(after->messages, messages, LQ_RISK_DROPS_OVER_LENGTH) |
               if_lower(after->bytes, bytes, LQ_RISK_DROPS_OVER_BYTES);
    }
    if (!lq_loses_when_full(after, false)) {
        return 0;
    }
    return if_lower(after->messages, before->messages,
                    LQ_RISK_REJECTS_OVER_LENGTH) |
           if_lower(after->bytes, before->bytes, LQ_RISK_REJECTS_OVER_BYTES);
}

unsigned lq_risks_between(const struct lq_queue_limits *before,
                          const struct lq_queue_limits *after)
{
    if (after->stream) {
        return if_lower(after->age_seconds, before->age_seconds,
                        LQ_RISK_STREAM_AGE) |
               if_lower(after->bytes, before->bytes, LQ_RISK_STREAM_BYTES);
    }
    return if_lower(after->ttl_millis, before->ttl_millis, LQ_RISK_TTL) |
           if_lower(after->expires_millis, before->expires_millis,
                    LQ_RISK_EXPIRES) |
           length_risks(before, after) |
           (after->drops_head && !before->drops_head ? LQ_RISK_OVERFLOW : 0U) |
           if_lower(after->deliveries, before->deliveries, LQ_RISK_DELIVERIES) |
           (before->at_least_once && !after->at_least_once ? LQ_RISK_HELD : 0U);
}

bool lq_loses_when_full(const struct lq_queue_limits *queue,
                        bool source_at_least_once)
{
    return queue->drops_head || (!queue->quorum && !source_at_least_once);
}

unsigned lq_risks_of(const struct lq_queue_facts *before,
                     const struct lq_queue_facts *after)
{
    const struct lq_queue_limits was = lq_limits_of(before);
    const struct lq_queue_limits will = lq_limits_of(after);

    return lq_risks_between(&was, &will);
}

const char *lq_rerouted_by(const struct lq_queue_facts *before,
                           const struct lq_queue_facts *after)
{
    static const char *const route[] = {"x-dead-letter-exchange",
                                        "x-dead-letter-routing-key"};

    for (size_t i = 0; i < LQ_COUNT_OF(route); ++i) {
        const char *const was = lq_setting_of(before, route[i]).text;

        if (!lq_str_equal_or_null(was, lq_setting_of(after, route[i]).text)) {
            return route[i] + 2;
        }
        if (!was) {
            break;
        }
    }
    return NULL;
}
