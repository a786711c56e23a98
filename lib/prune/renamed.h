/* What an earlier plan left behind, also on queues that were renamed since. */
#ifndef LQ_PRUNE_RENAMED_H
#define LQ_PRUNE_RENAMED_H

#include "compare/finding.h"
#include "prune/plan.h"

/* Equal for bindings that take the same messages, wherever they lead. */
const char *lq_route_id(struct lq_binding binding, const char *vhost,
                        struct lq_arena *arena);

/*
 * As lq_change() from `about->before` to the whole plan. A binding to a queue
 * that is gone counts as the earlier plan's on each new queue that has it now,
 * and on the queue that it is renamed to: a rename moves all bindings, even
 * those that the plan has dropped.
 */
enum lq_status lq_change_with_renames(const struct lq_prune_case *about,
                                      struct lq_arena *arena,
                                      struct lq_diff *out) LQ_CHECK;

#endif
