/* The temporary queue that takes a queue's messages while it is replaced. */
#ifndef LQ_STEPS_TEMPORARY_H
#define LQ_STEPS_TEMPORARY_H

#include "core/model/names.h"
#include "core/policy/settings.h"

/*
 * The argument in which the temporary queue of a handover records the old queue
 * as JSON, so that a later run can still put the old queue back.
 */
#define LQ_FORMER_ARGUMENT "lilyq-former-queue"
/* The same for a companion, whose trial expects no consumer. */
#define LQ_COMPANION_ARGUMENT "lilyq-former-companion"
/* Marks the temporary queue of a queue whose workers poll. */
#define LQ_POLLED_ARGUMENT "lilyq-former-workers"
/* Records the vhost's default queue type, if the handover changes it. */
#define LQ_FORMER_TYPE_ARGUMENT "lilyq-former-default-type"

struct lq_replaced;

/*
 * Returns the temporary queue for a planned queue, or NULL if out of memory. It
 * has the planned type and dead-letter route, and never drops a message to make
 * room. Only that of a delay queue has a TTL. Policies match by name, so what
 * they give to the planned queue, or to the `old` queue (may be NULL), becomes
 * its arguments. It records what the handover of `item`, if any, would put
 * back.
 */
const struct lq_queue *lq_temporary_queue(const struct lq_queue *planned,
                                          const struct lq_queue_facts *old,
                                          const struct lq_replaced *item,
                                          const struct lq_policies *policies,
                                          struct lq_arena *arena);

/*
 * Returns the `old` queue, with its type among its arguments; or without one,
 * the queue that `temporary` has recorded. NULL if there is none, or no memory.
 */
const struct lq_queue *lq_former_queue(const struct lq_live_queue *old,
                                       const struct lq_live_queue *temporary,
                                       struct lq_arena *arena);

#endif
