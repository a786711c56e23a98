/*
 * The entries' policies name a former queue for as long as it exists, so their
 * patterns depend on how far a run has come. These functions tell such progress
 * from somebody else's change. They note a lack of memory in the arena of
 * `listed`, which has the changes that were agreed to.
 */
#ifndef LQ_STEPS_PATTERNS_H
#define LQ_STEPS_PATTERNS_H

#include "change/steps/change.h"

/*
 * Whether a planned change is of such a policy, and differs from
 * what is listed only in the former queues that its patterns name.
 */
bool lq_policy_follows_queues(const struct lq_changes *listed,
                              const struct lq_change *change);

/*
 * Whether a listed change creates a numbered policy for former queues alone.
 * Releases up to 1.1.0 saved that, although the run deleted the policy again.
 */
bool lq_policy_is_for_former_queues(const struct lq_changes *listed,
                                    const struct lq_change *change);

#endif
