/* How a broker's policy differs from the wanted one of that name. */
#ifndef LQ_POLICY_DIFFERENCE_H
#define LQ_POLICY_DIFFERENCE_H

#include "core/state/live.h"

enum lq_policy_part {
    LQ_POLICY_PATTERN,
    LQ_POLICY_APPLY_TO,
    LQ_POLICY_PRIORITY,
    LQ_POLICY_KEY,
    LQ_POLICY_DEFINITION /* the source does not show it */
};

struct lq_policy_difference {
    enum lq_policy_part part;
    const char *field; /* "pattern", "apply-to", ..., or the key */
    /* A value whose text is NULL is not set. */
    struct lq_live_argument wanted;
    struct lq_live_argument actual;
};

/*
 * Returns the differences, as struct lq_policy_difference, by part: the wanted
 * keys in their order, then those that only the broker has. A lack of memory is
 * noted in `arena`.
 */
struct lq_array lq_policy_differences(const struct lq_policy *wanted,
                                      const struct lq_live_policy *actual,
                                      struct lq_arena *arena);

#endif
