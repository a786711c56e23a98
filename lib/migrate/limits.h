/* The limits that arguments and policies together put on a queue. */
#ifndef LQ_MIGRATE_LIMITS_H
#define LQ_MIGRATE_LIMITS_H

#include "policy/in_force.h"

#define LQ_UNLIMITED UINT64_MAX

/* A number that is not set is LQ_UNLIMITED. */
struct lq_queue_limits {
    bool quorum;
    bool drops_head;      /* when full, instead of rejecting a publish */
    bool at_least_once;   /* holds dead letters until their target takes them */
    bool delays_requeues; /* by delayed retry, even after a basic.nack */
    uint64_t messages;
    uint64_t bytes;
    uint64_t ttl_millis;
    uint64_t expires_millis;
    uint64_t deliveries;
    struct lq_in_force in_force;
};

/* `policies` may be NULL: none. A lack of memory is noted in `arena`. */
struct lq_queue_limits lq_limits_of_planned(const struct lq_queue *queue,
                                            const struct lq_policies *policies,
                                            struct lq_arena *arena);
struct lq_queue_limits lq_limits_of_live(const struct lq_live_queue *queue,
                                         const struct lq_policies *policies,
                                         struct lq_arena *arena);

#endif
