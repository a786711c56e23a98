/* Queues that keep one of the plan's policies although it no longer lists them.
 */
#ifndef LQ_POLICY_RETAINED_H
#define LQ_POLICY_RETAINED_H

#include "core/model/own.h"
#include "core/policy/in_force.h"
#include "core/policy/own_policies.h"
#include "core/state/live.h"

/*
 * Like lq_own_policies_build(), for a broker that holds `live`. A quorum queue
 * of one of the plan's entries keeps the policy that it has for as long as it
 * exists: a former retry bucket, a migration's temporary queue, a queue that is
 * now planned as classic, or one that only the owner's list still has. RabbitMQ
 * discards the dead letters that a queue holds for a full target as soon as
 * at-least-once stops applying to it.
 *
 * Without a list, a queue counts as that of a removed entry if the policies
 * name it together with a queue of the plan, and have no retention or limit
 * for DLQs.
 *
 * With `keeps_listed`, so does any other queue on the owner's list, even before
 * it exists: a run with newer files may be about to declare it. That is only
 * for apply, since a sync takes such queues off the list.
 *
 * A classic DLQ keeps its retention while the run leaves it alone: apply moves
 * no messages, and nor does a run whose `chosen` part lacks the entry.
 *
 * Policies that were printed for an unknown version serve on every version, so
 * their delivery limit stays.
 */
enum lq_status lq_own_policies_for(const struct lq_topology *plan,
                                   const struct lq_policy_wants *wants,
                                   const struct lq_live *live,
                                   struct lq_diags *diags,
                                   struct lq_own_policies *out) LQ_CHECK;

/*
 * The policy of the entries that names a queue of the owner's list, whether or
 * not the queue exists; NULL if there is none, or the queue is retired or
 * forgotten. `policy_name` is the `name` of struct lq_policy_wants.
 */
const struct lq_live_policy *
lq_policy_of_listed(const struct lq_policies *policies,
                    const struct lq_topology *plan, const char *policy_name,
                    const char *queue);

/* Whether a queue has an entry's former name, and no other owner lists it. */
bool lq_is_of_renamed_entry(const struct lq_own *names,
                            const struct lq_live *live, const char *queue);

#endif
