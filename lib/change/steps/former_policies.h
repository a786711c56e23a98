/*
 * Steps that a release up to 2.0.0 has saved set former policies: see
 * policy/own_names.h. A run with such steps sets entry policies instead.
 */
#ifndef LQ_STEPS_FORMER_POLICIES_H
#define LQ_STEPS_FORMER_POLICIES_H

#include "core/base/arena.h"
#include "core/json/value.h"

/*
 * Whether `former` is a former policy that gives the queues of the entry policy
 * `wanted` the same definition. Each is a step or the state of a change, and
 * may be NULL. A lack of memory is noted in `arena`.
 */
bool lq_former_policy_covers(const json_t *former, const json_t *wanted,
                             struct lq_arena *arena);

#endif
