/* Gives lint the states of a virtual host before and after an apply. No I/O. */
#ifndef LQ_APPLY_LINT_GUARD_H
#define LQ_APPLY_LINT_GUARD_H

#include "change/apply/topology.h"
#include "compare/lint/introduced.h"
#include "compare/records/records.h"

/* Whether the broker had the object of an outcome before the run. */
bool lq_was_found(const struct lq_outcome *outcome);

/*
 * The exchanges, queues, bindings and policies that an apply with this report
 * writes. The arena notes a lack of memory.
 */
struct lq_topology lq_apply_writes(const struct lq_topology *plan,
                                   const struct lq_apply_report *report,
                                   struct lq_arena *arena);

/*
 * Calls lq_introduced_find() for a virtual host whose report has the outcomes
 * of the comparison, and returns as that does. `live` is NULL without the
 * management API.
 */
enum lq_status lq_lint_guard_apply(struct lq_introduced *found,
                                   const struct lq_vhost *vhost,
                                   const struct lq_apply_report *report,
                                   const struct lq_records_job *records,
                                   const struct lq_live *live) LQ_CHECK;

#endif
