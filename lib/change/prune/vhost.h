/* Prunes the topology of one virtual host: the work around its steps. */
#ifndef LQ_PRUNE_VHOST_H
#define LQ_PRUNE_VHOST_H

#include "change/prune/plan.h"
#include "change/steps/execute.h"
#include "change/steps/plan.h"
#include "messages/transfer/session.h"

/*
 * Finds the steps for a connected session that has `about->live`, and checks
 * that no message depends on what they delete. Writes nothing. Notes in `about`
 * what the user may not do. Returns as in transfer/session.h, like the other
 * functions here.
 */
enum lq_status lq_prune_vhost_plan(struct lq_session *session,
                                   struct lq_prune_case *about,
                                   struct lq_steps *out) LQ_CHECK;

/*
 * Counts the queues that are retired or that definitions may delete and, if a
 * binding may go, those whose messages may need it as dead letters.
 */
enum lq_status lq_prune_count(struct lq_session *session,
                              struct lq_prune_case *about) LQ_CHECK;

/*
 * Keeps others from working on dead letters whose queue goes, unless `holder`
 * is NULL. Names every lock that somebody else holds.
 */
enum lq_status lq_prune_lock(struct lq_session *session,
                             const struct lq_steps *steps,
                             const char *holder) LQ_CHECK;

/*
 * Adds to `plan->deleted` what an execution has deleted that ended with
 * `status`. After LQ_OK it reads the session's vhost again or, if the session
 * is not connected, the broker's records. What remains is an error once lag no
 * longer explains it, and is taken off the steps that are done.
 */
enum lq_status lq_prune_finish(const struct lq_execution *execution,
                               enum lq_status status,
                               struct lq_change_plan *plan) LQ_CHECK;

/*
 * Appends the deletion of each policy of a migration or a retired queue that
 * has no queue after `steps`, and of the lq_unneeded_policies(). No I/O; LQ_OK
 * or LQ_NOMEM.
 */
enum lq_status lq_prune_ended_policies(const struct lq_prune_case *about,
                                       struct lq_steps *steps) LQ_CHECK;

#endif
