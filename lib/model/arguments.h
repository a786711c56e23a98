/* The arguments and policy keys that RabbitMQ knows, and their valid values. */

#ifndef LQ_MODEL_ARGUMENTS_H
#define LQ_MODEL_ARGUMENTS_H

#include "base/version.h"
#include "model/topology.h"

/*
 * Whether queues of a type know an argument, and so compare it when they are
 * declared again. For an unknown version or a NULL type: whether any does.
 */
bool lq_queue_knows(struct lq_version broker, const char *type,
                    const char *key);

/* The first argument that a broker certainly refuses for a type, or NULL. */
const char *lq_refused_argument(struct lq_version broker, const char *type,
                                const struct lq_queue *queue);

/* Whether an exchange type needs no plugin on any version. */
bool lq_is_builtin_exchange_type(const char *type);

/* What an argument belongs to; a set of bits. */
enum lq_argument_owner {
    LQ_OF_QUEUE = 1,
    LQ_OF_EXCHANGE = 2,
    LQ_OF_BINDING = 4,
    LQ_OF_POLICY = 8
};

/*
 * Returns what the value must be, such as "at least 1", or NULL if it is
 * valid or the key is unknown.
 */
const char *lq_argument_fault(const struct lq_argument *argument,
                              enum lq_argument_owner owner,
                              struct lq_arena *arena);

/* The value of a max-age such as "7D"; 0 if it is not valid. */
uint64_t lq_max_age_seconds(const char *text);

/* Whether a policy has a key without a rule here, such as a plugin's. */
bool lq_has_unknown_key(const struct lq_policy *policy);

#endif
