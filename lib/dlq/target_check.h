/* Reasons not to publish to a queue, going by its live settings. */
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
 * Refuses to overfill an entry's queue that drops its head, by a policy or
 * against the plan. Only the management API shows that. `target` needs its
 * `queue`, `messages` and `body_bytes`.
 */
enum lq_status lq_target_check_overflow(struct lq_session *session,
                                        struct lq_target_queue target) LQ_CHECK;

/*
 * Estimates when a message that fails again is back: a few seconds, and one
 * pass through each waiting queue that is known to lead to its target.
 */
uint64_t lq_targets_retry_millis(const struct lq_targets *targets);

#endif
