/* Keeps a work queue from being taken for a dead-letter queue. */
#ifndef LQ_DLQ_WORK_QUEUE_H
#define LQ_DLQ_WORK_QUEUE_H

#include "core/routing/graph.h"
#include "messages/transfer/session.h"

/*
 * Refuses a queue that the topology or its consumers show to be a work queue,
 * and names its dead-letter queue. Warns if the queue's purpose is unknown.
 * For a run that `changes` the queue, a waiting queue is refused too.
 * Without `graph`, it asks over AMQP. A missing queue passes. Returns the
 * statuses of transfer/session.h.
 */
enum lq_status lq_work_queue_refuse(struct lq_session *session,
                                    const struct lq_queue_graph *graph,
                                    const char *name, bool changes) LQ_CHECK;

/* Only warns of a work queue, and only if `graph`, which may be NULL, shows it.
 */
void lq_work_queue_warn(struct lq_session *session,
                        const struct lq_queue_graph *graph, const char *name);

#endif
