/* Keeps new policies from removing messages that the user has not agreed to. */

#ifndef LQ_API_POLICY_GUARD_H
#define LQ_API_POLICY_GUARD_H

#include "records/records.h"
#include "transfer/session.h"

/*
 * Counts the messages at the job's `risks`, and makes a conflict of each policy
 * that would remove some, or may, unless the job's `consent` covers them all.
 * Without `session`, it connects if there are risks. LQ_OK even with conflicts;
 * otherwise as in transfer/session.h.
 */
enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               struct lq_session *session) LQ_CHECK;

/*
 * The same for the operator policies that `records` would write in the vhost of
 * `live`, once it has `plan`. Takes the client and the consent from `like`.
 */
enum lq_status lq_operator_policy_guard(struct lq_records_job *records,
                                        const struct lq_policy_job *like,
                                        const struct lq_topology *plan,
                                        const struct lq_live *live) LQ_CHECK;

#endif
