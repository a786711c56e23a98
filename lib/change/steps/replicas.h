/* What the steps of a migration or a prune need of a cluster. */
#ifndef LQ_STEPS_REPLICAS_H
#define LQ_STEPS_REPLICAS_H

#include "change/steps/step.h"
#include "core/policy/in_force.h"
#include "messages/transfer/members.h"

/*
 * If the steps delete a queue, reads the cluster, and refuses unless it is
 * whole. Refuses too if a queue that they delete or move messages to has an
 * offline member, or would have one once it is declared. Decides on the
 * session's private copy. Other steps, or none, need only the majority.
 */
enum lq_status lq_replicas_check(struct lq_session *session,
                                 const struct lq_steps *steps,
                                 struct lq_cluster *out) LQ_CHECK;

/*
 * Refuses to delete an exchange while the broker hides the bindings of a queue
 * in the virtual host: they may be that exchange's, and would go with it. Call
 * it after reading the bindings. It needs no tag, and asks only versions that
 * may hide any. An unbind needs no such check, as a hidden binding still keeps
 * an auto-delete exchange.
 */
enum lq_status lq_require_visible_bindings(struct lq_session *session,
                                           const char *exchange) LQ_CHECK;

/* The same before a run, if its steps delete or replace an exchange. */
enum lq_status
lq_check_exchange_deletions(struct lq_session *session,
                            const struct lq_steps *steps) LQ_CHECK;

/*
 * Whether a step declares a temporary or replacement queue that will be on
 * fewer nodes than the queue that it replaces is in `cluster`. Does no I/O.
 */
bool lq_replicas_are_fewer(const struct lq_step *step,
                           const struct lq_cluster *cluster,
                           const struct lq_policies *policies);

#endif
