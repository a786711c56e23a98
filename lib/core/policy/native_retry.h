/*
 * The same retries by the delayed retry of RabbitMQ 4.3, in queues beside v2.
 */
#ifndef LQ_POLICY_NATIVE_RETRY_H
#define LQ_POLICY_NATIVE_RETRY_H

#include "core/policy/own_policies.h"

/* The end of the name of such a queue; no v2 queue has it. */
#define LQ_NATIVE_SUFFIX ".native"

/* A logical queue that uses the broker's delayed retry. */
struct lq_native_retry {
    const struct lq_logical *logical;
    const char *queue;
    struct lq_policy policy; /* its `queues` is empty: none is of v2 */
};

struct lq_native_retries {
    const struct lq_native_retry *list;
    size_t count;
};

/*
 * Makes a policy for each logical queue that is framework-managed and has
 * retries. It matches a queue of its own and none of v2, since the two ways
 * must not meet in one queue. The members of `wants` about DLQs have no effect.
 * LQ_OK, LQ_NOMEM, or LQ_INVALID with an error in `diags`: the broker is known
 * to be too old, or a name is taken or not allowed.
 */
enum lq_status lq_native_retries_build(const struct lq_topology *topology,
                                       const struct lq_policy_wants *wants,
                                       struct lq_diags *diags,
                                       struct lq_native_retries *out) LQ_CHECK;

/*
 * The delay of an attempt, from 1, in milliseconds: the backoff times the
 * attempt, up to the cap. v2 doubles instead.
 */
uint64_t lq_native_delay(const struct lq_logical *logical, size_t attempt);

/* The total delay of all attempts, in milliseconds. */
uint64_t lq_native_wait(const struct lq_logical *logical);

#endif
