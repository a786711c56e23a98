/*
 * Judges the key of a binding against the type of its exchange, whether the
 * files or a broker give that type.
 */
#ifndef LQ_LINT_BINDING_KEYS_H
#define LQ_LINT_BINDING_KEYS_H

#include "compare/vhosts/wanted.h"
#include "core/state/live.h"

/* For a finding about lq_key_misfit(). */
#define LQ_MISFIT_ADVICE                                                       \
    "correct the key or the exchange, unless publishers use this very key"

/* Set `live` alone. Its arena gets the texts. */
struct lq_key_judge {
    const struct lq_live *live;
    struct lq_map sent; /* the dead-letter routing keys; made on first use */
};

/* Whether lq_key_misfit() objects to a key under some type of exchange. */
bool lq_key_may_misfit(const char *key);

/*
 * Why a binding's key looks like a pattern, but matches only itself (LQ044): a
 * printable clause with the remedy. NULL if it fits, or the type is unknown.
 */
const char *lq_key_misfit(struct lq_key_judge *judge, const char *exchange,
                          const char *key);

/* Whether a binding seems to select by a key that its exchange ignores. */
bool lq_key_is_ignored(const struct lq_live *live,
                       const struct lq_binding *binding);

/*
 * In `files`, which is made from `plan`, gives each exchange that the plan only
 * binds to its type on `broker`, or else "unknown". `broker` may be NULL.
 */
void lq_set_external_types(struct lq_live *files,
                           const struct lq_topology *plan,
                           const struct lq_live *broker);

/*
 * Warns of each key of `plan` that does not fit another team's exchange on
 * `live`, unless a comment accepts it. The files alone cannot show these.
 */
void lq_warn_misfit_keys(const struct lq_wanted *wanted,
                         const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_diags *diags);

#endif
