/* What reading and requeueing a message costs, by queue type and version. */
#ifndef LQ_TRANSFER_COST_H
#define LQ_TRANSFER_COST_H

#include "core/base/version.h"
#include "core/model/entry.h"

#include <stdbool.h>
#include <stdint.h>

enum lq_requeue_cost_kind {
    LQ_COST_FREE,    /* a requeue is not counted */
    LQ_COST_COUNTED, /* x-delivery-count rises, but there is no limit */
    LQ_COST_SPENT    /* it counts towards a delivery limit, or may do so */
};

/* What decides the cost. */
struct lq_requeue_rules {
    enum lq_queue_type type;
    struct lq_version broker;
    bool limit_known;
    int64_t delivery_limit; /* in force, or else the likeliest; -1: none */
};

struct lq_requeue_cost {
    enum lq_requeue_cost_kind kind;
    /* Requeue by closing the channel: basic.nack would change the order. */
    bool by_closing;
    /*
     * Requeued messages go behind those requeued earlier, ahead of the rest.
     * To keep the order, a reader that takes one of these must take them all.
     */
    bool returns_in_line;
};

/*
 * Measured on RabbitMQ 3.10.8, 4.0.5, 4.2.5 and 4.3.6: a classic queue counts
 * nothing and keeps the order. A quorum queue counts every requeue before 4.3,
 * and from then on those by a closed channel.
 */
struct lq_requeue_cost lq_requeue_cost_of(const struct lq_requeue_rules *rules);

/* A limit that no message reaches; it stands in for none where -1 does harm. */
#define LQ_HIGH_LIMIT 65535

/* Whether the queue has a delivery limit that a message can reach. */
static inline bool lq_is_limited(const struct lq_requeue_rules *rules)
{
    return rules->type == LQ_QUORUM && rules->delivery_limit >= 0 &&
           rules->delivery_limit < LQ_HIGH_LIMIT;
}

/*
 * Whether a delivery count is past the limit, or in its last tenth, which is
 * reserved for reads that fail. Where reads count, that is one at least.
 */
bool lq_is_near_limit(const struct lq_requeue_rules *rules, int64_t count);

#endif
