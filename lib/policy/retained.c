#include "policy/retained.h"

#include "base/text.h"
#include "model/names.h"
#include "model/own.h"
#include "policy/pcre.h"

#include <stdlib.h>
#include <string.h>

/*
 * Finds the entry and the role of a queue from its name. Returns false if the
 * plan does not manage that entry, or lists the queue in a quorum policy
 * anyway.
 */
static bool is_unlisted(const struct lq_own *names, const char *name,
                        struct lq_queue *out)
{
    const struct lq_binding *planned = lq_own_binding_to(names, name);
    size_t length = 0;
    uint64_t delay = 0;

    *out = (struct lq_queue){.name = name, .role = LQ_ROLE_RETRY};
    if (planned && planned->logical->entry->queue_type == LQ_QUORUM) {
        return false;
    }
    if (!planned && lq_name_ends(name, LQ_TEMPORARY_SUFFIX, &length)) {
        name = lq_strndup(names->arena, name, length);
        planned = lq_own_binding_to(names, name);
    }
    if (planned) {
        out->role = planned->role;
        out->logical = planned->logical;
        return lq_owner(planned->logical) == LQ_FRAMEWORK_MANAGED;
    }
    return lq_name_is_bucket(name, &length, &delay) &&
           lq_own_entry(names, name, length, &out->logical) == LQ_OWN_ENTRY;
}

/* Whether one of the plan's policies is, or may be, in force for a queue. */
static bool has_own_policy(const struct lq_policies *policies,
                           const struct lq_policy_wants *wants,
                           const char *queue, struct lq_arena *arena)
{
    const struct lq_own_policies own = {.name = wants->name};
    struct lq_in_force in_force;
    const struct lq_winner *const winner = &in_force.policy;

    lq_arena_note(
        arena, lq_policies_find(policies, LQ_TARGET_QUORUM, queue, &in_force));
    return (winner->policy &&
            lq_own_policies_had(&own, winner->policy->name)) ||
           (winner->rival && lq_own_policies_had(&own, winner->rival->name)) ||
           winner->doubtful;
}

static int compare_names(const void *left, const void *right)
{
    const struct lq_queue *const a = left;
    const struct lq_queue *const b = right;

    return strcmp(a->name, b->name);
}

/* Fills `wants->retained`, sorted by name: a broker lists in any order. */
static void find_retained(const struct lq_own *names,
                          const struct lq_policies *policies,
                          struct lq_policy_wants *wants)
{
    const struct lq_live *const live = policies->live;
    struct lq_array found;

    lq_array_init(&found, sizeof(struct lq_queue));
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        struct lq_queue retained;
        struct lq_queue *slot = NULL;

        if (queue->type && lq_str_equal(queue->type, "quorum") &&
            is_unlisted(names, queue->name, &retained) &&
            has_own_policy(policies, wants, queue->name, names->arena)) {
            slot = lq_array_push(&found, names->arena);
        }
        if (slot) {
            *slot = retained;
        }
    }
    if (found.count > 1) {
        qsort(found.items, found.count, sizeof(struct lq_queue), compare_names);
    }
    wants->retained = found.items;
    wants->retained_count = found.count;
}

enum lq_status lq_own_policies_for(const struct lq_topology *plan,
                                   const struct lq_policy_wants *wants,
                                   const struct lq_live *live,
                                   struct lq_diags *diags,
                                   struct lq_own_policies *out)
{
    struct lq_policy_wants all = *wants;
    struct lq_policies policies;
    struct lq_own names;
    enum lq_status status = lq_policies_init(
        &policies, live, lq_pcre_matcher(diags->arena), diags->arena);

    if (status == LQ_OK) {
        status = lq_own_init(&names, plan, diags->arena);
    }
    if (status == LQ_OK) {
        find_retained(&names, &policies, &all);
        status = lq_own_policies_build(plan, &all, diags, out);
    }
    return status;
}
