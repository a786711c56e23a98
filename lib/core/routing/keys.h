/* Which routing keys can wait in a queue. No I/O. */
#ifndef LQ_GRAPH_KEYS_H
#define LQ_GRAPH_KEYS_H

#include "core/routing/graph.h"

/*
 * The keys that the messages in a queue can have, as struct lq_routing_key:
 * each key that its bindings admit or have admitted, that dead letters bring,
 * or its own name. Only `read` narrows that: the keys of all its messages as
 * const char *, or NULL if they are unknown. Ends the graph's last walk.
 */
struct lq_array lq_waiting_keys(const struct lq_queue_graph *graph,
                                const struct lq_queue_node *node,
                                const struct lq_array *read);

/*
 * The part of those keys that the topology shows to be in use, and so must have
 * a route while the queue is empty too. It lacks the name of a queue that is
 * bound, and a wildcard by which dead letters come to a delay queue.
 */
struct lq_array lq_queue_keys(const struct lq_queue_graph *graph,
                              const struct lq_queue_node *node);

/*
 * For graph.c: sets the `former_keys` of the nodes. A former key is a routing
 * key that a queue has lost, but that its waiting messages may still have.
 */
void lq_graph_add_former_keys(const struct lq_queue_graph *graph);

/* Whether a binding has the very key of some queue's dead letters. */
bool lq_binding_has_sender(const struct lq_queue_graph *graph,
                           const struct lq_live_binding *binding);

#endif
