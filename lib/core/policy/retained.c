#include "core/policy/retained.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/own.h"
#include "core/model/removal.h"
#include "core/policy/in_force.h"
#include "core/state/owners.h"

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
        return planned->ownership == LQ_FRAMEWORK_MANAGED;
    }
    return lq_name_is_bucket(name, &length, &delay) &&
           lq_own_entry(names, name, length, &out->logical) == LQ_OWN_ENTRY;
}

/* The same for an entry that has left the owner's files, or is forgotten. */
static bool has_left(const struct lq_own *names, const struct lq_live *live,
                     const char *name, struct lq_queue *out)
{
    size_t length = 0;

    *out = (struct lq_queue){
        .name = name,
        .role = lq_name_ends(name, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length)
                    ? LQ_ROLE_DEAD_LETTER
                    : LQ_ROLE_MAIN};
    return !lq_own_binding_to(names, lq_name_entry(name, live->arena)) &&
           (lq_owner_lists(live, names->plan->owner, LQ_LINE_QUEUE, name) ||
            lq_queue_removal(names->plan, LQ_FORGET, live->vhost, name)) &&
           !lq_other_owner(live, names->plan->owner,
                           lq_line_of(LQ_LINE_QUEUE, name, live->arena));
}

/* Whether one of the plan's policies is, or may be, in force for a queue. */
static bool has_own_policy(const struct lq_policies *policies,
                           const struct lq_policy_wants *wants,
                           const char *queue)
{
    const struct lq_own_policies own = {.name = wants->name};
    const struct lq_winner winner =
        lq_policies_find(policies, LQ_TARGET_QUORUM, queue).policy;

    return (winner.policy && lq_own_policies_had(&own, winner.policy->name)) ||
           (winner.rival && lq_own_policies_had(&own, winner.rival->name)) ||
           winner.doubtful;
}

enum lq_status lq_own_policies_for(const struct lq_topology *plan,
                                   const struct lq_policy_wants *wants,
                                   const struct lq_live *live,
                                   struct lq_diags *diags,
                                   struct lq_own_policies *out)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_array found = {.item_size = sizeof(struct lq_queue)};
    struct lq_policy_wants all = *wants;
    struct lq_policies policies;
    struct lq_own names;

    if (lq_policies_init(&policies, live, arena) != LQ_OK ||
        lq_own_init(&names, plan, arena) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        struct lq_queue retained;

        if (lq_str_equal_or_null(queue->type, "quorum") &&
            (is_unlisted(&names, queue->name, &retained) ||
             has_left(&names, live, queue->name, &retained)) &&
            has_own_policy(&policies, wants, queue->name)) {
            lq_array_add(&found, &retained, arena);
        }
    }
    /* a broker lists in any order */
    lq_array_sort(&found, lq_compare_names);
    all.retained = found.items;
    all.retained_count = found.count;
    return lq_own_policies_build(plan, &all, diags, out);
}
