/*
 * The exchanges to which the broker itself sends messages. No application would
 * notice that their routes are gone.
 */
#ifndef LQ_PRUNE_FEED_H
#define LQ_PRUNE_FEED_H

#include "graph/graph.h"

/* An alternate or dead-letter exchange, or the destination of a shovel. */
struct lq_feed {
    const char *exchange;
    struct lq_routing_key key; /* of the messages that arrive there */
    const char *why;           /* its route stays: "it is on the route of..." */
};

/*
 * Lists, as struct lq_feed, the alternate exchanges of the exchanges in `graph`
 * and the destinations of `shovels`, which are struct lq_live_shovel.
 */
struct lq_array lq_feeds_list(const struct lq_queue_graph *graph,
                              const struct lq_array *shovels);

#endif
