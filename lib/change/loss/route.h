/*
 * Compares the dead-letter routes of a queue in two topologies. No I/O.
 *
 * A route leads through delay queues and the default exchange. An exclusive
 * queue is no destination, nor is an auto-delete queue with a consumer, nor a
 * cycle of TTLs, which the broker ends by dropping the message. If the route
 * copies a message, one safe copy is enough. But a retry must reach its own
 * queue or a substitute: a copy in an audit queue is not processed again.
 */
#ifndef LQ_LOSS_ROUTE_H
#define LQ_LOSS_ROUTE_H

#include "core/routing/follow.h"
#include "core/routing/keys.h"

/* A queue before a change, and the queue that has its messages afterwards. */
struct lq_route_change {
    const struct lq_queue_graph *before;
    const struct lq_queue_node *was;
    const struct lq_queue_graph *after;
    const struct lq_queue_node *will;

    /* Of the key that was followed last. */
    struct lq_walk old_walk;
    struct lq_walk new_walk;
};

/* Follows a dead letter that came with a key in both topologies. */
void lq_route_follow(struct lq_route_change *route, struct lq_routing_key key);

/* Which other queue that gets a retry too may stand in for its own queue. */
enum lq_substitute {
    LQ_SUBSTITUTE_NONE,      /* while its queue is bound; then as the next */
    LQ_SUBSTITUTE_EQUAL,     /* a queue that it may just as well be meant for */
    LQ_SUBSTITUTE_SUBSCRIBER /* any queue but one that copies all messages */
};

/*
 * The queue that the dead letter which was followed last is meant for, if only
 * other subscribers still get it, and none is a substitute; else NULL.
 */
const struct lq_queue_node *
lq_route_missed_queue(const struct lq_route_change *route,
                      enum lq_substitute substitute);

/*
 * Whether a dead letter with one of `keys`, or with a narrower key, is less
 * sure than before to reach a queue that keeps it, or misses its queue; with
 * `by_time`, also whether it is kept for less long. The walks are then those of
 * that key.
 */
bool lq_route_worsens(struct lq_route_change *route,
                      const struct lq_routing_key *keys, size_t count,
                      bool by_time);

#endif
