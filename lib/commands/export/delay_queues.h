/* Keeps the retries of the delay queues that become quorum queues. */
#ifndef LQ_EXPORT_DELAY_QUEUES_H
#define LQ_EXPORT_DELAY_QUEUES_H

#include "core/base/diag.h"
#include "core/state/live.h"

/*
 * Adds to a converted plan a policy for each of its delay queues that `before`
 * has as a classic queue. That policy gives it at-least-once dead-lettering,
 * and repeats the policy that it has in `after`, the state of the plan.
 * Arguments would refuse the clients that declare the queue without them. The
 * arena of `diags` notes a lack of memory.
 */
void lq_protect_delay_queues(struct lq_topology *plan,
                             const struct lq_live *before,
                             const struct lq_live *after,
                             struct lq_diags *diags);

#endif
