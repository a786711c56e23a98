/* Compares what policies set with what the queues themselves report. */
#ifndef LQ_COMPARE_REPORTED_H
#define LQ_COMPARE_REPORTED_H

#include "broker/http/management.h"
#include "compare/findings/compare.h"

/*
 * Adds a finding for each quorum queue of the plan that reports another
 * delivery limit than its arguments and the listed policies give it. Reports
 * are seconds old, so a difference is read again until it cannot be stale. The
 * first reports are those of `live`, if it has any.
 * LQ_OK, or as lq_management_json().
 */
enum lq_status lq_diff_reported(struct lq_management *management,
                                const struct lq_topology *plan,
                                const struct lq_live *live,
                                struct lq_diags *diags,
                                struct lq_diff *diff) LQ_CHECK;

#endif
