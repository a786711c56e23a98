/*
 * Lints a virtual host under each winner of its ties. A broker decides all ties
 * of a virtual host by one order of the policies. So each lint gets such an
 * order, and no check needs to know of ties.
 */
#ifndef LQ_LINT_TIES_H
#define LQ_LINT_TIES_H

#include "compare/lint/lint.h"
#include "core/routing/graph.h"

struct lq_tie_lint {
    const struct lq_policies *policies; /* of the virtual host */
    const struct lq_queue_graph *graph; /* of the queues to lint; or NULL */
    const struct lq_topology *entries; /* whose queues `graph` lacks; or NULL */
    /* Lints the virtual host of `policies`, or a copy without ties. */
    enum lq_status (*run)(const void *context, const struct lq_live *live,
                          struct lq_lint_report *out);
    const void *context;
    const struct lq_array *accepted; /* struct lq_accepted */
    bool only_errors;
    struct lq_arena *arena;
};

/*
 * Reports each finding with the worst severity that it has under any winner.
 * Without a tie, it calls `run` once. Returns as `run`, or LQ_NOMEM.
 */
enum lq_status lq_lint_under_ties(const struct lq_tie_lint *lint,
                                  struct lq_lint_report *out) LQ_CHECK;

#endif
