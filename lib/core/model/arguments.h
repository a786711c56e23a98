/* The queue arguments and exchange types that RabbitMQ knows. */

#ifndef LQ_MODEL_ARGUMENTS_H
#define LQ_MODEL_ARGUMENTS_H

#include "core/base/version.h"
#include "core/model/topology.h"

/*
 * Whether queues of a type know an argument, and so compare it when they are
 * declared again. For an unknown version or a NULL type: whether any does.
 */
bool lq_queue_knows(struct lq_version broker, const char *type,
                    const char *key);

/* Whether a broker certainly refuses an argument for that type of queue. */
bool lq_is_of_other_type(struct lq_version broker, const char *type,
                         const char *key);

/* Whether a list such as "a, b" has a word. */
bool lq_is_listed(const char *list, const char *word);

/* Whether an exchange type needs no plugin on any version. */
bool lq_is_builtin_exchange_type(const char *type);

/*
 * Whether a broker has an exchange type without a plugin. For an unknown
 * version: whether every broker has it.
 */
bool lq_has_exchange_type(struct lq_version broker, const char *type);

/* The value of a max-age such as "7D"; 0 if it is not valid. */
uint64_t lq_max_age_seconds(const char *text);

/* Whether a broker certainly takes two values of x-max-age as one duration. */
bool lq_is_equivalent_age(struct lq_version broker, const char *a,
                          const char *b);

#endif
