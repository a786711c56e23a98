/* Keeps the policies of definitions files from removing waiting messages. */

#ifndef LQ_API_POLICY_GUARD_H
#define LQ_API_POLICY_GUARD_H

#include "apply/apply.h"

/*
 * Makes a conflict of each defined policy that would remove messages, or may as
 * far as can be counted. Connects only if a setting of an existing queue gets
 * stricter. LQ_OK even with conflicts; otherwise as in transfer/session.h.
 */
enum lq_status
lq_policy_guard(struct lq_policy_job *job, const struct lq_live *live,
                const struct lilyq_connection *connection) LQ_CHECK;

#endif
