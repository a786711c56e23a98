/* Warns about temporary queues that a migration has left on a broker. */
#ifndef LQ_COMPARE_UNFINISHED_H
#define LQ_COMPARE_UNFINISHED_H

#include "broker/broker.h"
#include "live/live.h"

/* Adds the warning for `count` temporary queues, unless that is 0. */
void lq_warn_temporary(const char *first, size_t count, struct lq_diags *diags);

/* Adds one warning if `live` has temporary queues of planned queues. */
void lq_warn_unfinished(const struct lq_topology *plan,
                        const struct lq_live *live, struct lq_diags *diags);

/*
 * The same over AMQP, by passive declarations. Each miss closes a channel, so
 * this leaves out retry buckets, whose messages return by themselves. A failure
 * is not reported, and may leave the connection unusable: call this last.
 */
void lq_probe_unfinished(const struct lq_topology *plan,
                         struct lq_broker *broker,
                         const struct lilyq_hooks *hooks,
                         struct lq_diags *diags);

#endif
