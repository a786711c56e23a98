/* Decides what to do about the policies of definitions files. */

#ifndef LQ_APPLY_DEFINED_POLICIES_H
#define LQ_APPLY_DEFINED_POLICIES_H

#include "apply/policies.h"

/*
 * As lq_policy_job_compare() for a topology with definitions files, whose
 * policies come first. Without `wants`, an existing one that differs is a
 * conflict.
 */
enum lq_status lq_policy_job_compare_defined(
    struct lq_policy_job *job, const struct lq_topology *plan,
    const struct lq_policy_wants *wants, const struct lq_live *live) LQ_CHECK;

/* Reports a conflict of the policy at `index`, and notes the first. */
void lq_policy_job_refuse(struct lq_policy_job *job, size_t index,
                          const char *reason, const char *advice);

#endif
