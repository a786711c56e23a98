#include "change/apply/former_policies.h"

#include "core/base/pattern.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/own.h"
#include "core/policy/conflict.h"
#include "core/policy/during.h"
#include "core/policy/pcre.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

/* Whether a pattern matches any queue of a planned policy. */
static bool matches_queue_of(struct lq_regex *pattern,
                             const struct lq_policy *wanted)
{
    for (size_t i = 0; i < wanted->queue_count; ++i) {
        if (lq_regex_match(pattern, wanted->queues[i]->name) == LQ_MATCH_YES) {
            return true;
        }
    }
    return false;
}

/*
 * Whether a pattern may match a queue that `own` does not name, other than a
 * queue that has left the files and that only their owner lists. Outside a
 * sync, no retirement policy follows, so a classic queue that has left counts.
 */
static bool matches_others(struct lq_regex *pattern,
                           const struct lq_topology *plan,
                           const struct lq_own_policies *own,
                           const struct lq_live *live, bool is_sync)
{
    struct lq_map named = {.arena = live->arena};
    struct lq_own entries;

    if (lq_own_init(&entries, lq_v2_part(plan), live->arena) != LQ_OK) {
        return true;
    }
    for (size_t i = 0; i < own->count; ++i) {
        for (size_t k = 0; k < own->list[i].queue_count; ++k) {
            lq_map_keep(&named, own->list[i].queues[k]->name, own);
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        const char *const name = queue->name;

        if (!lq_map_get(&named, name) &&
            lq_regex_match(pattern, name) != LQ_MATCH_NO &&
            ((!is_sync && !lq_str_equal_or_null(queue->type, "quorum")) ||
             lq_own_binding_to(&entries, name) ||
             !lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, name) ||
             lq_other_owner(live, plan->owner,
                            lq_line_of(LQ_LINE_QUEUE, name, live->arena)))) {
            return true;
        }
    }
    return false;
}

/*
 * Whether a policy that lilyq wrote for the other queue type has the settings
 * of `wanted`. The two policies for DLQs are equal before RabbitMQ 4.
 */
static bool is_equal_for_other_type(const struct lq_live_policy *policy,
                                    const struct lq_live_policy *wanted)
{
    size_t length = 0;

    return lq_policy_slot_of(policy->name).kind !=
               lq_policy_slot_of(wanted->name).kind &&
           lq_name_ends(policy->pattern, "\\z", &length) &&
           policy->priority == wanted->priority &&
           lq_policy_is_same(policy, wanted);
}

/*
 * The pattern for the quorum queues of a policy that a retirement policy
 * protects. The run that retires them has planned to keep them in the policy.
 */
static const char *pattern_of_retired(const struct lq_live_policy *policy,
                                      const struct lq_topology *plan,
                                      const struct lq_live *live)
{
    struct lq_arena *const arena = live->arena;
    struct lq_regex *const pattern = lq_regex_compile(policy->pattern, arena);
    struct lq_array names = {.item_size = sizeof(const char *)};
    struct lq_policies policies;

    /* unless the owner lists the policy, no later run would delete it */
    if (!lq_owner_lists(live, plan->owner, LQ_LINE_POLICY, policy->name) ||
        lq_policies_init(&policies, live, arena) != LQ_OK) {
        return LQ_ENDED_PATTERN;
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (lq_str_equal_or_null(queue->type, "quorum") &&
            lq_regex_match(pattern, queue->name) == LQ_MATCH_YES &&
            lq_is_retirement_policy(
                lq_policies_find(&policies, LQ_TARGET_QUORUM, queue->name)
                    .policy.policy) &&
            !lq_managed_queue(plan, queue->name)) {
            lq_array_add(&names, &queue->name, arena);
        }
    }
    const struct lq_pattern narrowed =
        lq_pattern_of(names.items, names.count, LQ_PATTERN_PLAIN, arena);

    return names.count > 0 && narrowed.length <= LQ_PATTERN_MAX_LENGTH
               ? narrowed.text
               : LQ_ENDED_PATTERN;
}

/*
 * Whether a policy could keep a policy of `own` from being in force for a
 * queue. An equal policy does no harm, so it stays if other queues need it.
 */
static bool must_end(const struct lq_live_policy *policy,
                     const struct lq_topology *plan,
                     const struct lq_own_policies *own,
                     const struct lq_live *live, bool is_sync)
{
    struct lq_regex *const pattern =
        lq_regex_compile(policy->pattern, live->arena);
    const struct lq_winner alone = {.policy = policy};
    enum lq_meeting_kind kind = LQ_POLICY_MAYBE;
    bool has_equal = false;

    for (size_t i = 0; i < own->count; ++i) {
        const struct lq_policy *const wanted = &own->list[i];
        const struct lq_live_policy *const set =
            lq_policy_once_set(wanted, NULL, live->arena);
        const enum lq_target target = wanted->kind == LQ_POLICY_DLQ_CLASSIC
                                          ? LQ_TARGET_CLASSIC
                                          : LQ_TARGET_QUORUM;

        if (live->arena->failed ||
            lq_policy_applies(live, policy, target) == LQ_MATCH_NO) {
            continue;
        }
        if (lq_rival_of(&alone, set, &kind) &&
            matches_queue_of(pattern, wanted)) {
            return true;
        }
        has_equal |= is_equal_for_other_type(policy, set) &&
                     matches_queue_of(pattern, wanted);
    }
    /* a policy for quorum queues outlasts their replacement, and prune then
     * finds it unchanged, unless it has to stay for retired queues */
    return has_equal && !matches_others(pattern, plan, own, live, is_sync) &&
           (lq_policy_slot_of(policy->name).kind == LQ_POLICY_DLQ_CLASSIC ||
            !lq_str_equal(pattern_of_retired(policy, plan, live),
                          LQ_ENDED_PATTERN));
}

void lq_end_former_policies(const struct lq_topology *plan,
                            const struct lq_live *live, bool is_sync,
                            struct lq_own_policies *own)
{
    struct lq_arena *const arena = live->arena;
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};
    struct lq_map wanted = {.arena = arena};

    for (size_t i = 0; i < plan->policy_count; ++i) {
        lq_map_keep(&wanted, plan->policies[i].name, plan);
    }
    for (size_t i = 0; i < own->count; ++i) {
        lq_map_keep(&wanted, own->list[i].name, plan);
        lq_array_add(&list, &own->list[i], arena);
    }
    for (size_t i = 0; i < live->policies.count && !arena->failed; ++i) {
        const struct lq_live_policy *const at =
            lq_live_policy_at(&live->policies, i);

        if (lq_own_policies_had(own, at->name) &&
            !lq_map_get(&wanted, at->name) &&
            !lq_other_owner(live, plan->owner,
                            lq_line_of(LQ_LINE_POLICY, at->name, arena)) &&
            must_end(at, plan, own, live, is_sync)) {
            struct lq_policy ended = lq_planned_policy_of(at, arena);

            ended.kind = lq_policy_slot_of(at->name).kind;
            ended.pattern = pattern_of_retired(at, plan, live);
            lq_array_add(&list, &ended, arena);
        }
    }
    own->list = list.items;
    own->count = list.count;
}
