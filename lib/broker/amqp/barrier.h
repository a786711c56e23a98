/*
 * Waiting for a node to know what the cluster knows.
 *
 * Behind a load balancer, each connection may reach another node. With Khepri,
 * a node reads its own copy of the metadata, which may lag: it can miss a
 * binding that was just granted, or still have a queue that was just deleted.
 * But it answers a write only once it has applied it, and so all before it.
 *
 * A barrier is a write that changes nothing: the queue.unbind of a binding that
 * does not exist. Its ends need not exist either. If the user may not unbind
 * them, it has no effect.
 */
#ifndef LQ_BROKER_AMQP_BARRIER_H
#define LQ_BROKER_AMQP_BARRIER_H

#include "broker/broker.h"

/*
 * No binding has this key, so unbinding it only checks permissions. A migration
 * proves before its first step that the user may unbind it.
 */
#define LQ_UNUSED_KEY "lilyq.permission-check"

/* Returns a barrier in `arena`, or NULL without memory. Names are borrowed. */
const struct lq_binding *lq_barrier_new(const char *exchange, const char *queue,
                                        struct lq_arena *arena);

/*
 * Returns once the node of `broker` has applied every change that any node has
 * granted. `waiting` gives the tick and its data. As the broker's run().
 */
enum lq_status lq_barrier_run(struct lq_broker *broker,
                              const struct lq_binding *barrier,
                              struct lq_batch waiting) LQ_CHECK;

#endif
