/* Follows a dead letter from queue to queue, and says how it ends. */
#ifndef LQ_GRAPH_FOLLOW_H
#define LQ_GRAPH_FOLLOW_H

#include "core/routing/graph.h"

/* Whether a message reaches a queue that keeps it. A greater value is safer. */
enum lq_certainty { LQ_NEVER, LQ_PERHAPS, LQ_ALWAYS };

/* The end of the safest copy of a message. */
struct lq_message_end {
    enum lq_certainty certainty;
    /* How long consumers can get the message, up to LQ_HARMLESS_MILLIS. */
    uint64_t millis;
    enum { LQ_END_NO_ROUTE, LQ_END_TAP, LQ_END_CYCLE, LQ_END_QUEUE } kind;
    const struct lq_queue_node *node; /* where it ends; NULL: in no queue */
};

/* A copy of the message arrives in a queue. */
struct lq_hop {
    const struct lq_queue_node *node;
    struct lq_routing_key key;     /* that it arrives with */
    const struct lq_hop *previous; /* NULL: the message starts here */
    bool certain; /* every such message of `previous` comes here */
    bool repeats; /* an earlier hop has this queue, so the walk stops */
    const struct lq_live_binding *binding; /* as in struct lq_destination */
    /* If the queue passes the message on: the hops that follow, and their
       routing, without its `items`. Otherwise `next` is NULL. */
    const struct lq_hop *next;
    struct lq_routing routing;
    struct lq_message_end end; /* set by lq_follow_to_end() */
};

/* The hops of a message, nearest first. Valid until the graph's next walk. */
struct lq_walk {
    struct lq_hop *hops;
    size_t count;
    const struct lq_hop *closing; /* dead-letters to the start again; or NULL */
};

/*
 * Follows a dead letter of `start`, which came there with `key`, through the
 * queues that `passes` selects. `start` may be a changed copy of a node. Routes
 * that are too long or too wide become partial.
 */
struct lq_walk lq_follow(const struct lq_queue_graph *graph,
                         const struct lq_queue_node *start,
                         struct lq_routing_key key,
                         bool (*passes)(const struct lq_queue_node *node),
                         bool certain_only);

/*
 * The same through delay queues and short TTLs. The `end` of the first hop is
 * that of the dead letter.
 */
struct lq_walk lq_follow_to_end(const struct lq_queue_graph *graph,
                                const struct lq_queue_node *start,
                                struct lq_routing_key key);

/* The hop on which a walk first arrives in a queue after its start; or NULL.
 */
const struct lq_hop *lq_walk_hop(const struct lq_walk *walk,
                                 const struct lq_queue_node *node);

/*
 * Whether all messages with such keys get from an exchange to a queue, and
 * neither to a tap alone nor to a delay queue that leads nowhere.
 */
bool lq_is_routed(const struct lq_queue_graph *graph, const char *exchange,
                  struct lq_routing_key key);

#endif
