/* Reasons not to publish to queues that have no entry. */
#ifndef LQ_DLQ_TARGET_CHECK_H
#define LQ_DLQ_TARGET_CHECK_H

#include "dlq/targets.h"

/*
 * Checks the consumers and the length limits of each target, and what a changed
 * routing key would do. The session counts the refusals.
 */
void lq_targets_check(const struct lq_targets *targets,
                      const struct lilyq_dlq_options *options);

/*
 * Estimates when a message that fails again is back: a few seconds, and one
 * pass through each waiting queue that is known to lead to its target.
 */
uint64_t lq_targets_retry_millis(const struct lq_targets *targets);

#endif
