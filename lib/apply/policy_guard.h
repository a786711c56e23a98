/*
 * Keeps policies, federation upstreams and shovels from removing messages that
 * the user has not agreed to.
 */

#ifndef LQ_APPLY_POLICY_GUARD_H
#define LQ_APPLY_POLICY_GUARD_H

#include "apply/policies.h"
#include "records/records.h"
#include "transfer/session.h"

/*
 * For a job that has policies to set or delete: LQ_REFUSED, with an error that
 * gives the remedy, if the API says that its user lacks the tag policymaker.
 * Otherwise as lq_management_get().
 */
enum lq_status lq_policy_require_tag(const struct lq_policy_job *job) LQ_CHECK;

/*
 * Counts the messages at the job's `risks`, and makes a conflict of each policy
 * that would remove some, or may, unless the job's `consent` covers them all.
 * Warns of a restarted link whose backlog cannot be counted. Without `session`,
 * it connects if queues are at risk. A job that was not compared gets its
 * `steps` and `outcomes`. LQ_OK even with conflicts; otherwise as in
 * transfer/session.h.
 */
enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               struct lq_session *session) LQ_CHECK;

/*
 * Reads LILYQ_OPTION_EXPECT_DROPPED: "90", a range such as "0-500", or NULL.
 * LQ_OK, or LQ_INVALID with an error.
 */
enum lq_status lq_drop_consent_read(const char *text, struct lq_diags *diags,
                                    struct lq_drop_consent *out) LQ_CHECK;

/* NULL if the consent covers a total of dropped messages; otherwise advice. */
const char *lq_drop_advice(const struct lq_drop_consent *consent,
                           uint64_t total, struct lq_arena *arena);

/*
 * As lq_policy_guard() for the upstreams and shovels that `records` would write
 * in the vhost of `live`, and for shovels into it once it has `plan`. The
 * consent has `counted` and `backlogs`.
 */
enum lq_status lq_parameter_guard(struct lq_records_job *records,
                                  const struct lq_drop_consent *consent,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live) LQ_CHECK;

/*
 * As lq_policy_guard() for the operator policies that `records` would write in
 * the vhost of `live`, once it has `plan`. Takes the client and the consent
 * from `like`.
 */
enum lq_status lq_operator_policy_guard(struct lq_records_job *records,
                                        const struct lq_policy_job *like,
                                        const struct lq_topology *plan,
                                        const struct lq_live *live) LQ_CHECK;

#endif
