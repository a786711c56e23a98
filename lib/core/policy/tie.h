/* How a broker has decided between policies of the same priority. */
#ifndef LQ_POLICY_TIE_H
#define LQ_POLICY_TIE_H

#include "core/policy/in_force.h"

/*
 * As lq_policies_find(), for the policies that a broker has now. If the queue
 * or exchange reports its policy, that decides a tie.
 */
struct lq_in_force lq_policies_find_reported(const struct lq_policies *policies,
                                             enum lq_target target,
                                             const char *name);

/*
 * The policy that has won a tie against `wanted`, if a setting of `wanted` is
 * therefore not in force for the queue or exchange. Otherwise NULL, as it is if
 * the winner is unknown, or the broker lacks the object or `wanted`.
 */
const struct lq_live_policy *lq_tie_lost_to(const struct lq_policies *policies,
                                            const struct lq_live_policy *wanted,
                                            enum lq_target target,
                                            const char *name);

#endif
