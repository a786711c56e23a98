/* Bindings of consistent-hash exchanges, whose routing keys are weights. */

#ifndef LQ_COMPARE_WEIGHTS_H
#define LQ_COMPARE_WEIGHTS_H

#include "compare/findings/finding.h"

/*
 * Sets `reweights` in the findings about bindings that compete for one weight:
 * a missing one whose ends are bound in another way, and an unexpected one
 * whose ends the plan binds. The exchange keeps the first weight of a
 * destination, and forgets it when any of these bindings is deleted.
 */
void lq_diff_mark_reweighted(const struct lq_topology *plan,
                             const struct lq_live *live, struct lq_arena *arena,
                             struct lq_diff *diff);

#endif
