/* Takes the planned queues out of policies that the entries no longer need. */
#ifndef LQ_APPLY_FORMER_POLICIES_H
#define LQ_APPLY_FORMER_POLICIES_H

#include "core/policy/own_policies.h"
#include "core/state/live.h"

/*
 * Appends to `own` each former policy of the entries that competes with its
 * successor, with a pattern for its retired quorum queues alone, or else with
 * LQ_ENDED_PATTERN. So the last queue leaves a policy as the others did, with
 * the same checks. Only a prune deletes the policy. `is_sync` says that the run
 * also protects the queues that have left the files. Allocates in the arena of
 * `live`, which records a failure.
 */
void lq_end_former_policies(const struct lq_topology *plan,
                            const struct lq_live *live, bool is_sync,
                            struct lq_own_policies *own);

#endif
