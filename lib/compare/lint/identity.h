/* A set of findings, which tells them apart by their whole identity. */
#ifndef LQ_LINT_IDENTITY_H
#define LQ_LINT_IDENTITY_H

#include "compare/lint/lint.h"

/* Set the arena of `limits`, and zero the rest. */
struct lq_finding_set {
    struct lq_map limits; /* int64_t, by code, queue and cause */
    /* Queues count under the name that this has for theirs; may be empty. */
    struct lq_map new_names;
};

/* The `cause` of a finding about the messages with one exchange and key. */
const char *lq_route_cause(const char *exchange, const char *key,
                           struct lq_arena *arena);

/*
 * Whether the set has the code and cause of a finding for each of its queues,
 * with the same or a lower limit. The buckets of an entry count as one queue.
 */
bool lq_finding_set_has(const struct lq_finding_set *set,
                        const struct lq_lint_finding *finding);

/* The arena notes a lack of memory. */
void lq_finding_set_add(struct lq_finding_set *set,
                        const struct lq_lint_finding *finding);

#endif
