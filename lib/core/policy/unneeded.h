/* Which of lilyq's own policies the queues of a broker need. Does no I/O. */
#ifndef LQ_POLICY_UNNEEDED_H
#define LQ_POLICY_UNNEEDED_H

#include "core/policy/in_force.h"

/* Whether a broker has an entry policy or a former policy. */
bool lq_has_own_policy(const struct lq_live *live);

/* Whether the files leave a policy to lilyq, and no other owner lists it. */
bool lq_may_end_own_policy(const struct lq_topology *files,
                           const struct lq_live *live, const char *name);

/*
 * The names of lilyq's policies that a run with `plan` may delete once it has
 * turned `before` into `after`: an entry policy that matches no queue, and a
 * former policy that is in force for none. A planned queue counts even if it is
 * missing. Unless the run `owns_vhost`, another team may be about to declare
 * the queues of its policy, so the run must have ended the need, or the policy
 * must be known as the plan's. A lack of memory is noted in `arena`.
 */
struct lq_array lq_unneeded_policies(const struct lq_topology *plan,
                                     const struct lq_live *before,
                                     const struct lq_live *after,
                                     bool owns_vhost, struct lq_arena *arena);

/*
 * The set of the names of the policies that may be in force for a queue that
 * `plan` does not manage. A lack of memory is noted in `arena`.
 */
struct lq_map lq_policies_of_others(const struct lq_topology *plan,
                                    const struct lq_policies *policies,
                                    struct lq_arena *arena);

#endif
