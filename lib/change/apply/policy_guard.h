/*
 * Keeps policies, federation upstreams and shovels from removing messages that
 * the user has not agreed to.
 */

#ifndef LQ_APPLY_POLICY_GUARD_H
#define LQ_APPLY_POLICY_GUARD_H

#include "change/apply/backlog.h"
#include "change/apply/policies.h"
#include "change/loss/loss.h"

/*
 * LQ_REFUSED, with an error that gives the remedy, if the API says that its
 * user lacks the tag policymaker to `verb` policies. Otherwise as
 * lq_management_get().
 */
enum lq_status lq_policy_require_tag(const struct lq_client *client,
                                     const char *verb) LQ_CHECK;

/*
 * Finds, counts and judges the losses of a change, also those of the federation
 * links that it restarts. Refuses a later loss that has a `remedy`, and what
 * loss/held.h finds. As lq_losses_count(), so LQ_OK even with refusals.
 */
enum lq_status lq_change_guard(struct lq_session *session,
                               const struct lq_vhost_change *change,
                               bool may_spend, struct lq_drop_consent *consent,
                               struct lq_array *out) LQ_CHECK;

/* Sets or deletes an operator policy in `live`, but not in its copies. */
void lq_live_take_operator_policy(struct lq_live *live,
                                  const struct lq_record *record, bool deletes);

/*
 * lq_change_guard() for the policies and operator policies of a planned job.
 * Makes a conflict of each that is refused. It is also a conflict if another
 * team's queue would lose the messages of an alternate exchange.
 */
enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               const struct lq_topology *plan,
                               const struct lq_live *live,
                               struct lq_drop_consent *consent) LQ_CHECK;

/*
 * The same for the permissions, upstreams and shovels that `records` would
 * write in the vhost of `live`, and for shovels into it once it has `plan`.
 */
enum lq_status lq_parameter_guard(struct lq_records_job *records,
                                  struct lq_drop_consent *consent,
                                  struct lq_backlogs *backlogs,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live) LQ_CHECK;

#endif
