#include "messages/transfer/cost.h"

struct lq_requeue_cost lq_requeue_cost_of(const struct lq_requeue_rules *rules)
{
    const bool unlimited = rules->limit_known && rules->delivery_limit < 0;

    if (rules->type == LQ_CLASSIC) {
        return (struct lq_requeue_cost){.kind = LQ_COST_FREE};
    }
    if (lq_broker_does(rules->broker, LQ_DOES_NACK_IS_FREE)) {
        return (struct lq_requeue_cost){.kind = LQ_COST_FREE,
                                        .returns_in_line = true};
    }
    return (struct lq_requeue_cost){
        .kind = unlimited ? LQ_COST_COUNTED : LQ_COST_SPENT,
        .by_closing = true,
        .returns_in_line = true,
    };
}

bool lq_is_near_limit(const struct lq_requeue_rules *rules, int64_t count)
{
    const int64_t limit = rules->delivery_limit;
    const bool spent = lq_requeue_cost_of(rules).kind == LQ_COST_SPENT;
    const int64_t reserve = spent && limit < 10 ? 1 : limit / 10;

    return rules->type == LQ_QUORUM && limit >= 0 && count >= limit - reserve;
}
