/* Prunes the topology of one virtual host: plans the steps, and takes them. */
#ifndef LQ_PRUNE_VHOST_H
#define LQ_PRUNE_VHOST_H

#include "migrate/job.h"
#include "prune/plan.h"

/*
 * Sets the steps of a job whose session is open and has `about->live`, and
 * checks that no message depends on what they delete. Changes nothing. Returns
 * as in transfer/session.h, like the other functions here.
 */
enum lq_status lq_prune_vhost_plan(struct lq_steps_job *job,
                                   const struct lq_prune_case *about) LQ_CHECK;

/* Locks, takes those steps, and verifies them. */
enum lq_status lq_prune_vhost_execute(struct lq_steps_job *job) LQ_CHECK;

/*
 * Refuses steps that delete policies, or operator policies, of the vhost that
 * the session has read, if that would remove messages or may. Connects if need
 * be.
 */
enum lq_status lq_prune_guard_policies(struct lq_session *session,
                                       const struct lq_steps *steps,
                                       bool of_operator) LQ_CHECK;

/*
 * Reads the session's vhost again or, if it is connected to none, the broker's
 * records. What remains is an error once lag no longer explains it,
 * and is taken off the steps that are done. The rest becomes
 * `document.deleted`.
 */
enum lq_status lq_prune_verify(struct lq_steps_job *job,
                               const struct lq_steps *steps) LQ_CHECK;

#endif
