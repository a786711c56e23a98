#include "core/policy/retained.h"

#include "core/base/percent.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/removal.h"
#include "core/policy/in_force.h"
#include "core/state/owners.h"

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
        return planned->ownership == LQ_FRAMEWORK_MANAGED;
    }
    return lq_name_is_bucket(name, &length, &delay) &&
           lq_own_entry(names, name, length, &out->logical) == LQ_OWN_ENTRY;
}

bool lq_is_of_renamed_entry(const struct lq_own *names,
                            const struct lq_live *live, const char *queue)
{
    return names->renamed.count > 0 &&
           lq_map_get(&names->renamed, lq_name_entry(queue, live->arena)) &&
           !lq_other_owner(live, names->plan->owner,
                           lq_line_of(LQ_LINE_QUEUE, queue, live->arena));
}

/*
 * As is_unlisted(), for an entry that has left the owner's files, or is
 * forgotten or renamed. `is_named`: the plan's own policies show that the files
 * had the queue, if any of them names it.
 */
static bool has_left(const struct lq_own *names, const struct lq_live *live,
                     const char *name, bool is_named, struct lq_queue *out)
{
    size_t length = 0;

    *out = (struct lq_queue){
        .name = name,
        .role = lq_name_ends(name, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length)
                    ? LQ_ROLE_DEAD_LETTER
                    : LQ_ROLE_MAIN};
    return !lq_own_binding_to(names, lq_name_entry(name, live->arena)) &&
           (is_named ||
            lq_owner_lists(live, names->plan->owner, LQ_LINE_QUEUE, name) ||
            lq_is_of_renamed_entry(names, live, name) ||
            lq_queue_removal(names->plan, LQ_FORGET, live->vhost, name)) &&
           !lq_other_owner(live, names->plan->owner,
                           lq_line_of(LQ_LINE_QUEUE, name, live->arena));
}

/* Whether a policy, which may be NULL, is named like those of the plan. */
static bool is_own(const struct lq_live_policy *policy, const char *policy_name)
{
    const struct lq_own_policies own = {.name = policy_name};

    return policy && lq_own_policies_had(&own, policy->name);
}

/* The plan's policy that is, or may be, in force for a queue; or NULL. */
static const struct lq_live_policy *
own_policy_of(const struct lq_policies *policies, const char *policy_name,
              const char *queue)
{
    struct lq_ready_policies all = policies->policies;

    all.reports = NULL; /* a policy that has lost a tie must keep its queues */
    const struct lq_array possible = lq_policies_first_possible(
        &all, LQ_TARGET_QUORUM, queue, SIZE_MAX, policies->live->arena);

    for (size_t i = 0; i < possible.count; ++i) {
        if (is_own(lq_array_pointer(&possible, i), policy_name)) {
            return lq_array_pointer(&possible, i);
        }
    }
    return NULL;
}

const struct lq_live_policy *
lq_policy_of_listed(const struct lq_policies *policies,
                    const struct lq_topology *plan, const char *policy_name,
                    const char *queue)
{
    const struct lq_live *const live = policies->live;
    const struct lq_live_policy *const policy =
        own_policy_of(policies, policy_name, queue);

    if (!policy || lq_owner_lists(live, plan->owner, LQ_LINE_RETIRED, queue) ||
        lq_queue_removal(plan, LQ_RETIRE, live->vhost, queue) ||
        lq_queue_removal(plan, LQ_FORGET, live->vhost, queue)) {
        return NULL;
    }
    return policy;
}

static bool is_for_classic(const struct lq_live_policy *policy)
{
    return policy &&
           lq_policy_slot_of(policy->name).kind == LQ_POLICY_DLQ_CLASSIC;
}

/* Whether '--only' leaves out the entry of a queue, by each of its names. */
static bool is_left_out(const struct lq_own *names,
                        const struct lq_topology *chosen, const char *queue)
{
    if (!chosen || !chosen->only) {
        return false;
    }
    const char *const entry = lq_name_entry(queue, names->arena);
    const struct lq_logical *const renamed = lq_map_get(&names->renamed, entry);

    for (const char *const *only = chosen->only; *only; ++only) {
        if (lq_str_equal(lq_name_entry(*only, names->arena), entry)) {
            return false;
        }
    }
    return !lq_queue_named(chosen, renamed ? renamed->entry->name : queue);
}

/* Whether a classic queue keeps a policy that the plan would take from it. */
static bool keeps_retention(const struct lq_own *names,
                            const struct lq_policies *policies,
                            const struct lq_policy_wants *wants,
                            const char *name, struct lq_queue *out)
{
    const struct lq_binding *const planned = lq_own_binding_to(names, name);

    if (planned) {
        *out = (struct lq_queue){
            .name = name, .role = planned->role, .logical = planned->logical};
        return planned->ownership == LQ_FRAMEWORK_MANAGED &&
               planned->logical->entry->queue_type == LQ_QUORUM &&
               is_left_out(names, wants->chosen, name) &&
               is_for_classic(own_policy_of(policies, wants->name, name));
    }
    return (wants->keeps_listed || is_left_out(names, wants->chosen, name)) &&
           has_left(names, policies->live, name, false, out) &&
           is_for_classic(
               lq_policy_of_listed(policies, names->plan, wants->name, name)) &&
           !lq_queue_named(wants->chosen ? lq_whole(wants->chosen) : NULL,
                           name);
}

/*
 * Finds the unplanned queues on the owner's list that a policy of the plan
 * names, and that are missing. Only that policy shows the type of such a queue.
 */
static void add_listed(const struct lq_own *names,
                       const struct lq_policies *policies,
                       struct lq_policy_wants *wants, struct lq_array *quorum)
{
    static const char prefix[] = LQ_LINE_QUEUE " ";
    struct lq_arena *const arena = names->arena;
    const struct lq_live *const live = policies->live;
    const struct lq_owner_list *const list =
        lq_owner_list_of(live, names->plan->owner);
    struct lq_map planned = {.arena = arena};

    for (size_t i = 0; list && i < wants->files->queue_count; ++i) {
        lq_map_keep(&planned, wants->files->queues[i].name, wants->files);
    }
    for (size_t i = 0; list && i < list->lines.items.count; ++i) {
        const char *const line = lq_line_at(&list->lines, i);
        struct lq_queue retained;

        if (!lq_has_prefix(line, prefix)) {
            continue;
        }
        const char *const name =
            lq_percent_decoded(line + strlen(prefix), arena);

        if (lq_map_get(&planned, name) || lq_own_binding_to(names, name) ||
            lq_live_queue(live, name) ||
            !(is_unlisted(names, name, &retained) ||
              has_left(names, live, name, false, &retained))) {
            continue;
        }
        const struct lq_live_policy *const policy =
            lq_policy_of_listed(policies, names->plan, wants->name, name);

        if (is_for_classic(policy)) {
            lq_array_add(&wants->retained_classic, &retained, arena);
        } else if (policy) {
            lq_array_add(quorum, &retained, arena);
        }
    }
}

/*
 * Whether the broker's policies of that name are the plan's own. They list
 * whole names, so those of another team name no main queue of the plan.
 */
static bool governs_plan(const struct lq_policies *policies,
                         const struct lq_topology *plan,
                         const char *policy_name)
{
    for (size_t i = 0; i < plan->logical_count; ++i) {
        if (own_policy_of(policies, policy_name,
                          plan->logicals[i].entry->name)) {
            return true;
        }
    }
    return false;
}

/*
 * The broker's policy for the plan's quorum DLQs, or NULL. Right after a change
 * of 'policy_name', that is the policy of the former name.
 */
static const struct lq_live_policy *
find_dlq_policy(const struct lq_policies *policies,
                const struct lq_topology *plan, const char *policy_name)
{
    const struct lq_live_policy *const named = lq_policy_named(
        policies,
        lq_policy_name(policies->live->arena, policy_name, LQ_POLICY_DLQ, 0));

    for (size_t i = 0; !named && i < plan->logical_count; ++i) {
        const struct lq_live_policy *const policy =
            lq_policies_find(policies, LQ_TARGET_QUORUM,
                             plan->logicals[i].dead_letter_queue)
                .policy.policy;

        if (policy && lq_policy_slot_of(policy->name).kind == LQ_POLICY_DLQ) {
            return policy;
        }
    }
    return named;
}

/* Whether a policy, which may be NULL, has the limit that suits any version. */
static bool has_portable_limit(const struct lq_live_policy *policy,
                               struct lq_policy_wants wants)
{
    const struct lq_live_argument *const limit =
        policy ? lq_live_argument(&policy->definition, "delivery-limit") : NULL;

    wants.broker.known = false;
    return limit && limit->number == lq_dlq_limit_of(&wants);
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
    const struct lq_live_policy *const of_dlqs =
        find_dlq_policy(&policies, plan, wants->name);
    /* what may be another team's must not gain or lose a limit or a retention
     */
    const bool keeps_others =
        !wants->dlq_retention_millis && !wants->dlq_delivery_limit &&
        !(of_dlqs && lq_live_argument(&of_dlqs->definition, "message-ttl")) &&
        governs_plan(&policies, plan, wants->name);

    lq_array_init(&all.retained_classic, sizeof(struct lq_queue));
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        struct lq_queue retained;

        if (!lq_str_equal_or_null(queue->type, "quorum")) {
            if (keeps_retention(&names, &policies, wants, queue->name,
                                &retained) &&
                retained.role == LQ_ROLE_DEAD_LETTER) {
                lq_array_add(&all.retained_classic, &retained, arena);
            }
        } else if ((is_unlisted(&names, queue->name, &retained) ||
                    has_left(
                        &names, live, queue->name,
                        keeps_others &&
                            own_policy_of(&policies, wants->name, queue->name),
                        &retained)) &&
                   (own_policy_of(&policies, wants->name, queue->name) ||
                    lq_policies_find(&policies, LQ_TARGET_QUORUM, queue->name)
                        .policy.doubtful)) {
            lq_array_add(&found, &retained, arena);
        }
    }
    if (wants->keeps_listed) {
        add_listed(&names, &policies, &all, &found);
    }
    if (has_portable_limit(of_dlqs, all)) {
        all.broker.known = false;
    }
    /* a broker lists in any order */
    lq_array_sort(&found, lq_compare_names);
    lq_array_sort(&all.retained_classic, lq_compare_names);
    all.retained = found.items;
    all.retained_count = found.count;
    return lq_own_policies_build(plan, &all, diags, out);
}
