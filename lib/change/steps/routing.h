/* The bindings that steps leave in place, but that then stop routing. Does no
 * I/O. */
#ifndef LQ_STEPS_ROUTING_H
#define LQ_STEPS_ROUTING_H

#include "change/steps/step.h"
#include "core/base/diag.h"
#include "core/state/live.h"

/*
 * Adds an error for each exchange that, replaced or under another policy, no
 * longer brings a neighbour all that it did. `before` and `after` are the
 * virtual host before and after the whole run. `earlier` is the plan of
 * '--against', or NULL. Returns whether it has added an error.
 */
bool lq_refuse_lost_routes(const struct lq_topology *plan,
                           const struct lq_topology *earlier,
                           const struct lq_live *before,
                           const struct lq_live *after, struct lq_diags *diags);

/*
 * The steps among `deletions` that LQ_DOES_KHEPRI_UNBINDS_BY_KEY concerns: they
 * remove a binding, and `after` has a binding that differs only in its
 * arguments. The arena of `after` notes a lack of memory.
 */
struct lq_steps lq_unbinds_of_kept_keys(const struct lq_steps *deletions,
                                        const struct lq_live *after);

#endif
