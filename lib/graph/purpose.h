/* Infers what each queue of a graph is used for. Private to this folder. */
#ifndef LQ_GRAPH_PURPOSE_H
#define LQ_GRAPH_PURPOSE_H

#include "graph/graph.h"

/* Sets LQ_PURPOSE_WAITING. The edges must be linked. */
void lq_graph_mark_waiting(const struct lq_queue_graph *graph);

/* Then sets LQ_PURPOSE_DLQ and `named_after`. */
void lq_graph_mark_dlqs(const struct lq_queue_graph *graph);

/*
 * Whether an application may consume a queue, and would so see that a reading
 * has marked its messages as redelivered. False only for a delay queue.
 */
bool lq_may_be_consumed(const struct lq_queue_node *node);

#endif
