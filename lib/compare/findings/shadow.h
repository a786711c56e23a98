/* What lint asks of shadow.c; compare.h has the rest. */
#ifndef LQ_COMPARE_SHADOW_H
#define LQ_COMPARE_SHADOW_H

#include "compare/findings/finding.h"
#include "core/policy/in_force.h"

/*
 * As lq_diff_shadowed() for entries, under policies that are not set yet. Any
 * policy of a tie may then be the one in force, so each is judged. With
 * `only_removals`, keys that never delete anything are skipped. A lack of
 * memory is noted in `arena`.
 */
void lq_diff_overridden(const struct lq_topology *entries,
                        const struct lq_policies *policies, bool only_removals,
                        struct lq_arena *arena, struct lq_diff *diff);

#endif
