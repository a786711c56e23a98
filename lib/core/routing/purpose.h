/* Infers what each queue of a graph is used for. */
#ifndef LQ_GRAPH_PURPOSE_H
#define LQ_GRAPH_PURPOSE_H

#include "core/routing/graph.h"

/* For graph.c: sets LQ_PURPOSE_WAITING. The edges must be linked. */
void lq_graph_mark_waiting(const struct lq_queue_graph *graph);

/* Then sets LQ_PURPOSE_DLQ and `named_after`. */
void lq_graph_mark_dlqs(const struct lq_queue_graph *graph);

/*
 * Whether an application may consume a queue, and would so see that a reading
 * has marked its messages as redelivered. False only for a delay queue that has
 * a TTL and no consumer, and that more than a word in its name shows to be one.
 * Its messages must also lose the mark when they expire.
 */
bool lq_may_be_consumed(const struct lq_queue_node *node);

#endif
