/*
 * The exchanges to which the broker itself sends messages. No application would
 * notice that their routes are gone.
 */
#ifndef LQ_PRUNE_FEED_H
#define LQ_PRUNE_FEED_H

#include "core/routing/graph.h"

/* An alternate or dead-letter exchange, or the destination of a shovel. */
struct lq_feed {
    const char *exchange;
    struct lq_routing_key key; /* of the messages that arrive there */
    /* Why its route stays: "WHY 'OWNER'". */
    const char *why;
    const char *owner; /* a queue, an exchange or a shovel */
};

/* The `why` of the dead letters of a queue. */
extern const char lq_dead_letter_route[];

/*
 * Lists, as struct lq_feed, the dead letters that the routes of `graph` can
 * bring about, its alternate exchanges, and the destinations of `shovels`,
 * which are struct lq_live_shovel.
 */
struct lq_array lq_feeds_list(const struct lq_queue_graph *graph,
                              const struct lq_array *shovels);

#endif
