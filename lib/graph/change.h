/* What becomes of the route of a message when a topology changes. */
#ifndef LQ_GRAPH_CHANGE_H
#define LQ_GRAPH_CHANGE_H

#include "graph/graph.h"

/* A virtual host before and after a run. */
struct lq_graph_change {
    struct lq_queue_graph before;
    struct lq_queue_graph after;
};

/* Builds both graphs. LQ_OK or LQ_NOMEM. */
enum lq_status lq_graph_change_build(const struct lq_live *before,
                                     const struct lq_live *after,
                                     struct lq_arena *arena,
                                     struct lq_graph_change *out) LQ_CHECK;

/*
 * Whether all messages with such keys get from an exchange to a queue that
 * keeps them: no tap, and no delay queue that leads nowhere.
 */
bool lq_is_routed(const struct lq_queue_graph *graph, const char *exchange,
                  struct lq_routing_key key);

/*
 * Where does a waiting message go? It keeps its routing key when it moves from
 * queue `old`, of the graph before, to queue `new`, of the graph after. Returns
 * the first of `keys` (struct lq_routing_key) with which a rejected or expired
 * message is less sure than before to reach a queue that keeps it; or NULL.
 */
const char *lq_stranded_key(const struct lq_graph_change *change,
                            const struct lq_queue_node *old,
                            const struct lq_queue_node *new,
                            const struct lq_array *keys);

/* "queue 'a' would lose its dead-letter route for key 'k'" */
const char *lq_stranded_text(const struct lq_queue_node *old,
                             const struct lq_queue_node *new, const char *key,
                             struct lq_arena *arena);

/*
 * Where does a publisher's key go? Whether a message that passes a binding of
 * the graph before is less sure to reach any queue afterwards.
 */
bool lq_loses_publishers(const struct lq_graph_change *change,
                         const struct lq_binding *binding);

#endif
