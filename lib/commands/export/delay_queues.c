#include "commands/export/delay_queues.h"

#include "core/base/pattern.h"
#include "core/base/text.h"
#include "core/routing/graph.h"
#include "core/state/planned.h"

static bool needs_policy(const struct lq_queue_node *node,
                         const struct lq_live *before)
{
    const struct lq_queue_limits limits = lq_limits_of(&node->facts);
    const bool is_bounded =
        limits.messages != LQ_UNLIMITED || limits.bytes != LQ_UNLIMITED;

    if (node->purpose != LQ_PURPOSE_WAITING || !limits.quorum ||
        lq_str_equal_or_null(lq_live_queue(before, node->queue->name)->type,
                             "quorum")) {
        return false;
    }
    /* at-least-once needs reject-publish, which changes what a limit does */
    if (is_bounded && limits.drops_head) {
        return false;
    }
    return !limits.at_least_once && !lq_has_open_tie(&node->facts.in_force);
}

static struct lq_policy policy_for(const struct lq_queue_node *node,
                                   struct lq_arena *arena)
{
    static const struct lq_argument added[] = {
        {"dead-letter-strategy", LQ_LONGSTR, "at-least-once", 0},
        {"overflow", LQ_LONGSTR, "reject-publish", 0}};
    const struct lq_live_policy *const in_force =
        node->facts.in_force.policy.policy;
    const struct lq_policy former = in_force
                                        ? lq_planned_policy_of(in_force, arena)
                                        : (struct lq_policy){.priority = 0};
    struct lq_array keys = {.item_size = sizeof(struct lq_argument)};
    const char *name = node->queue->name;

    for (size_t i = 0; i < LQ_COUNT_OF(added); ++i) {
        lq_array_add(&keys, &added[i], arena);
    }
    for (size_t i = 0; former.keys && i < former.key_count; ++i) {
        if (!lq_argument_find(added, LQ_COUNT_OF(added), former.keys[i].key)) {
            lq_array_add(&keys, &former.keys[i], arena);
        }
    }
    lq_array_sort(&keys, lq_compare_names);
    return (struct lq_policy){
        .name = lq_format(arena, "%s.at-least-once", name),
        .pattern = lq_pattern_of(&name, 1, LQ_PATTERN_PLAIN, arena).text,
        .apply_to = "queues",
        .priority = former.priority + (former.priority < INT64_MAX),
        .keys = keys.items,
        .key_count = keys.count};
}

void lq_protect_delay_queues(struct lq_topology *plan,
                             const struct lq_live *before,
                             const struct lq_live *after,
                             struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_array policies = {.item_size = sizeof(struct lq_policy)};
    struct lq_queue_graph graph;

    if (plan->skips_policies ||
        lq_queue_graph_build(after, arena, &graph) != LQ_OK) {
        return;
    }
    for (size_t i = 0; i < graph.count; ++i) {
        if (needs_policy(&graph.nodes[i], before)) {
            const struct lq_policy policy = policy_for(&graph.nodes[i], arena);

            lq_array_add(&policies, &policy, arena);
        }
    }
    if (policies.count == 0) {
        return;
    }
    lq_warning(diags, NULL,
               "the file has a policy with at-least-once dead-lettering for "
               "%s, which would otherwise lose retries in a restart",
               lq_counted(arena, policies.count, "delay queue"));
    for (size_t i = 0; i < plan->policy_count; ++i) {
        lq_array_add(&policies, &plan->policies[i], arena);
    }
    plan->policies = policies.items;
    plan->policy_count = policies.count;
}
