#include "core/policy/unprotected.h"

#include "core/base/text.h"
#include "core/policy/own_policies.h"
#include "core/policy/settings.h"
#include "core/policy/transition.h"

void lq_warn_unprotected(const struct lq_topology *plan,
                         const struct lq_live *live, struct lq_diags *diags)
{
    const struct lq_topology *const entries = lq_v2_part(plan);
    const bool is_shown = live && lq_live_has(live, LQ_LIVE_HAS_POLICIES);
    struct lq_arena *const arena = diags->arena;
    struct lq_policies policies;
    struct lq_live future;

    if (!lq_has_quorum_dlq(entries)) {
        return;
    }
    if (is_shown) {
        future = lq_live_with_policies(live, plan->policies, plan->policy_count,
                                       arena);
        lq_arena_note(arena, lq_policies_init(&policies, &future, arena));
    }
    for (size_t i = 0; i < entries->queue_count && !arena->failed; ++i) {
        const struct lq_queue *const queue = &entries->queues[i];

        if (queue->ownership == LQ_EXTERNAL ||
            queue->role == LQ_ROLE_DEAD_LETTER || !lq_queue_is_quorum(queue)) {
            continue;
        }
        const struct lq_queue_limits limits =
            lq_limits_of_planned(queue, is_shown ? &policies : NULL);

        if (limits.ttl_millis != LQ_UNLIMITED && !limits.at_least_once) {
            lq_warning(diags, NULL,
                       "quorum queues such as '%s' lose messages that fall due "
                       "during a restart of the broker: this run leaves out "
                       "lilyq's policies, and %s; see lilyq-policies(1)",
                       queue->name,
                       is_shown ? "no other policy gives them at-least-once "
                                  "dead-lettering"
                                : "cannot see whether others prevent that");
            return;
        }
    }
}
