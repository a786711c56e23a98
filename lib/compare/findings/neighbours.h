/* Findings about what may belong to another topology in the virtual host. */
#ifndef LQ_COMPARE_NEIGHBOURS_H
#define LQ_COMPARE_NEIGHBOURS_H

#include "compare/findings/finding.h"

/*
 * Moves findings about entries that the plan does not have, and about the
 * exchanges and policies that these use, from `diff` to `out`. Such an entry's
 * binding with one of the plan's routing keys gets the plan's messages, so it
 * stays, as a shared key. A binding that is `source_unplanned` stays too, with
 * the advice that ends it. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_diff_split_neighbours(const struct lq_topology *plan,
                                        struct lq_diff *diff,
                                        struct lq_arena *arena,
                                        struct lq_diff *out) LQ_CHECK;

#endif
