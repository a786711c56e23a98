/*
 * Finds the queues of other teams that get messages through an exchange or a
 * binding that is to be deleted. With '--owns-vhost' there are none.
 */
#ifndef LQ_PRUNE_NEIGHBOURS_H
#define LQ_PRUNE_NEIGHBOURS_H

#include "change/prune/plan.h"
#include "core/routing/graph.h"

struct lq_neighbour_routes {
    const struct lq_prune_case *about;
    const struct lq_queue_graph *graph; /* of the vhost after the deletions */
    struct lq_map queues; /* zeroed by the caller, and filled on first use */
};

/* Such a queue that an exchange's alternate exchange under `policies` feeds;
 * else NULL. */
const char *lq_neighbour_of_alternate(struct lq_neighbour_routes *routes,
                                      const char *exchange,
                                      const struct lq_policies *policies);

/*
 * Such a queue that gets messages only through a binding to an exchange; else
 * NULL. `keys` are the keys that pass the binding.
 */
const char *lq_neighbour_of_binding(struct lq_neighbour_routes *routes,
                                    const struct lq_live_binding *binding,
                                    struct lq_routing_key keys);

#endif
