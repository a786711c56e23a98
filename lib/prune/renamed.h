/* What an earlier plan left behind, also on queues that were renamed since. */
#ifndef LQ_PRUNE_RENAMED_H
#define LQ_PRUNE_RENAMED_H

#include "compare/finding.h"
#include "prune/plan.h"

/*
 * As lq_change() from `about->before` to `plan`. A binding to a queue that is
 * gone counts as the earlier plan's on each new queue that has it now, and on
 * the queue that it is renamed to: a rename moves all bindings, even those that
 * the plan has dropped.
 */
enum lq_status lq_change_with_renames(const struct lq_prune_case *about,
                                      const struct lq_topology *plan,
                                      struct lq_arena *arena,
                                      struct lq_diff *out) LQ_CHECK;

#endif
