#include "transfer/cost.h"

#include <inttypes.h>

struct lq_requeue_cost lq_requeue_cost_of(const struct lq_requeue_rules *rules)
{
    const bool unlimited = rules->limit_known && rules->delivery_limit < 0;

    if (rules->type == LQ_CLASSIC) {
        return (struct lq_requeue_cost){.kind = LQ_COST_FREE};
    }
    if (lq_version_is_from(rules->broker, 4, 3)) {
        return (struct lq_requeue_cost){.kind = LQ_COST_FREE,
                                        .returns_in_line = true};
    }
    return (struct lq_requeue_cost){
        .kind = unlimited ? LQ_COST_COUNTED : LQ_COST_SPENT,
        .by_closing = true,
        .returns_in_line = true,
    };
}

const char *lq_requeue_cost_text(const struct lq_requeue_rules *rules,
                                 struct lq_arena *arena)
{
    static const char why[] = "before RabbitMQ 4.3, a quorum queue counts "
                              "each read as a delivery, and deletes a message "
                              "at its delivery limit";

    if (!rules->limit_known) {
        return lq_format(arena, "%s, which only the management API shows", why);
    }
    return lq_format(arena, "%s, here %" PRId64 "; %s", why,
                     rules->delivery_limit,
                     lq_version_is_before(rules->broker, 4, 0)
                         ? "without that limit, reading costs nothing"
                         : "the policy 'lilyq-dlq', which 'lilyq apply "
                           "--policies' sets, removes that limit");
}
