/* The policies of queues that are no longer retired. */
#ifndef LQ_COMPARE_RETIREMENT_H
#define LQ_COMPARE_RETIREMENT_H

#include "compare/findings/finding.h"

/*
 * Adds a finding for the policy of each retired queue that is back in the plan,
 * or that is gone while the plan's owner still lists it.
 */
void lq_diff_ended_retirements(const struct lq_topology *plan,
                               const struct lq_live *live,
                               struct lq_arena *arena, struct lq_diff *diff);

#endif
