/* Quorum queues that lack lilyq's policies. Does no I/O. */
#ifndef LQ_POLICY_UNPROTECTED_H
#define LQ_POLICY_UNPROTECTED_H

#include "core/base/diag.h"
#include "core/state/live.h"

/*
 * For a run without lilyq's policies: warns if a quorum queue of the plan's
 * entries has a TTL, and no at-least-once dead-lettering. The policies of
 * `live` and those of the plan count. `live` is NULL if only AMQP is used.
 */
void lq_warn_unprotected(const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_diags *diags);

#endif
