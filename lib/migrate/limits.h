/* The limits that arguments and policies together put on a queue. */
#ifndef LQ_MIGRATE_LIMITS_H
#define LQ_MIGRATE_LIMITS_H

#include "policy/settings.h"

/* `policies` may be NULL: none. A lack of memory is noted in `arena`. */
struct lq_queue_limits lq_limits_of_planned(const struct lq_queue *queue,
                                            const struct lq_policies *policies,
                                            struct lq_arena *arena);
struct lq_queue_limits lq_limits_of_live(const struct lq_live_queue *queue,
                                         const struct lq_policies *policies,
                                         struct lq_arena *arena);

#endif
