#include "core/policy/own_policies.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/removal.h"
#include "core/policy/difference.h"
#include "core/policy/during.h"
#include "core/policy/meeting.h"
#include "core/policy/unneeded.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

#include <math.h>

/* The policies of a plan while they are collected. */
struct planner {
    const struct lq_topology *plan;
    const struct lq_policy_wants *wants;
    const struct lq_live *live; /* with the policies of the files */
    struct lq_arena *arena;
    struct lq_map defined;  /* the set of the names of the files' policies */
    struct lq_policies all; /* without the interim policies of during.h */
    struct lq_policies foreign; /* those that stay, and are not lilyq's */
    struct lq_array list;       /* struct lq_policy */
    struct lq_array bases;      /* struct lq_policy_basis */
    struct lq_array retentions; /* const char * */
    struct lq_map retention_names;
    struct lq_map serving; /* of lq_policies_of_others(); built on first use */
};

/* One policy of an entry while it is decided. */
struct draft {
    struct lq_policy policy;
    struct lq_policy_basis basis;
    enum lq_target target;
    struct lq_array keys;                 /* struct lq_argument: lilyq's own */
    struct lq_live_arguments definition;  /* that of `policy` */
    const struct lq_live_policy *present; /* of the same name, or NULL */
};

struct lq_version lq_own_policy_version(const char *known)
{
    struct lq_version version;

    return known && lq_version_read(known, &version)
               ? version
               : lq_behaviour_range(LQ_DOES_NEGATIVE_LIMIT_GROWS_LOG).before;
}

bool lq_has_quorum_dlq(const struct lq_topology *topology)
{
    for (size_t i = 0; i < topology->queue_count; ++i) {
        const struct lq_queue *const queue = &topology->queues[i];

        if (queue->ownership == LQ_FRAMEWORK_MANAGED &&
            queue->role == LQ_ROLE_DEAD_LETTER && lq_queue_is_quorum(queue)) {
            return true;
        }
    }
    return false;
}

/*
 * From RabbitMQ 4.0 on, a quorum queue without a dead-letter target drops a
 * message that is put back more than 20 times; a limit of -1 means "never".
 * 3.10 refuses -1, and on some releases it makes the log of an idle queue grow.
 * Unless the version rules out both, a high limit stands in.
 */
static int64_t dlq_limit_on(struct lq_version broker,
                            const struct lq_policy_wants *wants)
{
    if (wants->dlq_delivery_limit) {
        return wants->dlq_delivery_limit;
    }
    return lq_broker_may(broker, LQ_DOES_NEGATIVE_LIMIT_GROWS_LOG) ? UINT16_MAX
                                                                   : -1;
}

/*
 * The version that decides the delivery limit of a DLQ. The limit that is
 * printed for an unknown version serves on every version, so a DLQ keeps it.
 */
static struct lq_version version_for(const struct planner *planner,
                                     const char *queue)
{
    static const struct lq_version unknown;
    const struct lq_live_policy *const policy =
        lq_policies_find(&planner->all, LQ_TARGET_QUORUM, queue).policy.policy;
    const struct lq_live_argument *const limit =
        policy ? lq_live_argument(&policy->definition, "delivery-limit") : NULL;

    if (limit && limit->number == dlq_limit_on(unknown, planner->wants)) {
        return unknown;
    }
    return planner->wants->broker;
}

/* The keys that a queue of an entry needs, as struct lq_argument. */
static struct lq_array keys_for(const struct planner *planner,
                                const struct lq_queue *queue)
{
    const struct lq_policy_wants *const wants = planner->wants;
    struct lq_array keys = {.item_size = sizeof(struct lq_argument)};

    if (queue->role != LQ_ROLE_DEAD_LETTER) {
        /* each queue has the overflow that this needs as an argument */
        static struct lq_argument strategy = {"dead-letter-strategy",
                                              LQ_LONGSTR, "at-least-once", 0};

        keys.items = &strategy;
        keys.count = 1;
        return keys;
    }
    const struct lq_version broker = version_for(planner, queue->name);

    /* before 4.0, there is no limit unless somebody sets one */
    if (lq_queue_is_quorum(queue) &&
        lq_broker_may(broker, LQ_DOES_NEGATIVE_LIMIT_IS_NONE)) {
        lq_array_add(&keys,
                     &(struct lq_argument){"delivery-limit", LQ_INT64, NULL,
                                           dlq_limit_on(broker, wants)},
                     planner->arena);
    }
    if (wants->dlq_retention_millis > 0) {
        lq_array_add(
            &keys,
            &(struct lq_argument){"message-ttl", LQ_INT64, NULL,
                                  (int64_t)wants->dlq_retention_millis},
            planner->arena);
    }
    return keys;
}

/* Begins the policy of a kind for the entry of a queue. It has no queues yet.
 */
static struct draft begin(const struct planner *planner,
                          enum lq_policy_kind kind,
                          const struct lq_queue *queue)
{
    const struct lq_entry *const entry = queue->logical->entry;
    struct draft draft = {.policy = {.name = lq_entry_policy_name(
                                         kind, entry->name, planner->arena),
                                     .pattern = lq_entry_policy_pattern(
                                         kind, entry->name, planner->arena),
                                     .apply_to = "queues",
                                     .priority = planner->wants->priority,
                                     .kind = kind},
                          .target = lq_target_of(entry->queue_type),
                          .keys = keys_for(planner, queue)};

    if (lq_broker_does(planner->wants->broker,
                       LQ_DOES_POLICIES_BY_QUEUE_TYPE)) {
        draft.policy.apply_to =
            entry->queue_type == LQ_QUORUM ? "quorum_queues" : "classic_queues";
    }
    draft.policy.keys = draft.keys.items;
    draft.policy.key_count = draft.keys.count;
    draft.present = lq_policy_named(&planner->all, draft.policy.name);
    return draft;
}

/* The policies that may be in force for a queue. NULL stands for none. */
static struct lq_array winners_of(const struct lq_policies *policies,
                                  const struct draft *draft,
                                  const struct lq_queue *queue)
{
    return lq_policies_first_possible(&policies->policies, draft->target,
                                      queue->name, SIZE_MAX,
                                      policies->live->arena);
}

/* Whether a policy, which may be NULL, is somebody else's and has our keys. */
static bool suffices(const struct planner *planner, const struct draft *draft,
                     const struct lq_live_policy *policy)
{
    if (!policy || !lq_policy_named(&planner->foreign, policy->name)) {
        return false;
    }
    for (size_t i = 0; i < draft->keys.count; ++i) {
        const struct lq_argument *const key = lq_array_at(&draft->keys, i);
        const struct lq_live_argument *const value =
            lq_live_argument(&policy->definition, key->key);

        if (!value || !lq_is_same_value(key, value)) {
            return false;
        }
    }
    return true;
}

/* Whether others give a queue our keys, by policies above that priority. */
static bool is_served_above(const struct planner *planner,
                            const struct draft *draft,
                            const struct lq_queue *queue, double priority)
{
    const struct lq_array winners = winners_of(&planner->foreign, draft, queue);

    for (size_t i = 0; i < winners.count; ++i) {
        const struct lq_live_policy *const at = lq_array_pointer(&winners, i);

        if (!suffices(planner, draft, at) || at->priority <= priority) {
            return false;
        }
    }
    return true;
}

/*
 * The policies that an entry policy may have to repeat for a queue. NULL stands
 * for none, and for each policy that it displaces instead.
 */
static struct lq_array bases_of(const struct planner *planner,
                                const struct draft *draft,
                                const struct lq_queue *queue)
{
    const struct lq_array winners = winners_of(&planner->foreign, draft, queue);
    const struct lq_live_policy **const items = winners.items;

    for (size_t i = 0; i < winners.count; ++i) {
        if (items[i] && items[i]->priority < planner->wants->priority) {
            items[i] = NULL;
        }
    }
    return winners;
}

/* Whether two policies, each of which may be NULL, have the same effect. */
static bool is_alike(const struct lq_live_policy *a,
                     const struct lq_live_policy *b)
{
    return a && b ? lq_policy_is_same(a, b) : a == b;
}

/* Whether a draft repeats what may be in force for a queue without lilyq. */
static bool fits(const struct planner *planner, const struct draft *draft,
                 const struct lq_queue *queue)
{
    const struct lq_array bases = bases_of(planner, draft, queue);

    for (size_t i = 0; i < bases.count; ++i) {
        if (is_alike(lq_array_pointer(&bases, i), draft->basis.repeated)) {
            return true;
        }
    }
    return false;
}

/* Whether the broker's version of a draft repeats `base`, and outranks it. */
static bool is_repeated(const struct draft *draft,
                        const struct lq_live_policy *base)
{
    if (!draft->present || !base ||
        draft->present->priority <= base->priority) {
        return false;
    }
    for (size_t i = 0; i < base->definition.count; ++i) {
        const struct lq_live_argument *const key = &base->definition.items[i];

        if (!lq_argument_find(draft->keys.items, draft->keys.count, key->key) &&
            !lq_policy_has_value(draft->present, key)) {
            return false;
        }
    }
    return true;
}

/* Notes why a draft cannot be set. `why` follows the name of the rival. */
static void refuse(const struct planner *planner, struct draft *draft,
                   const struct lq_live_policy *rival,
                   const struct lq_queue *queue, const char *why)
{
    draft->basis.rival = rival;
    draft->basis.queue = queue->name;
    draft->basis.conflict =
        lq_format(planner->arena, "policy '%s' %s",
                  lq_shown(planner->arena, rival->name), why);
}

/* Chooses the policy to repeat, by one queue. An earlier choice in a tie stays.
 */
static void choose_base(const struct planner *planner, struct draft *draft,
                        const struct lq_queue *queue)
{
    const struct lq_array bases = bases_of(planner, draft, queue);
    const struct lq_live_policy *const *const items = bases.items;
    size_t unlike = 0; /* the index of a base that differs from the first */

    for (size_t i = 0; i < bases.count; ++i) {
        if (is_repeated(draft, items[i])) {
            draft->basis.repeated = items[i];
            return;
        }
        draft->basis.repeated = items[0];
        if (!is_alike(items[i], items[0])) {
            unlike = i;
        }
    }
    if (unlike == 0) {
        return;
    }
    if (items[unlike] && items[unlike]->priority == items[0]->priority) {
        refuse(
            planner, draft, items[0], queue,
            lq_format(planner->arena,
                      "ties with '%s', so lilyq cannot know which to repeat; "
                      "give them different priorities",
                      lq_shown(planner->arena, items[unlike]->name)));
    } else {
        refuse(planner, draft, items[0], queue,
               "may apply or not, so lilyq cannot know whether to repeat it; "
               "simplify its pattern, or displace it with a higher "
               "'policy_priority'");
    }
}

/* Gives a draft the keys of the repeated policy, and then lilyq's own. */
static void define(const struct planner *planner, struct draft *draft)
{
    struct lq_arena *const arena = planner->arena;
    const struct lq_live_policy *source = draft->basis.repeated;
    const char *prefix = "";
    struct lq_array keys = {.item_size = sizeof(struct lq_argument)};

    /* some providers add mirrors to each policy for classic queues */
    if (!source && draft->target == LQ_TARGET_CLASSIC) {
        source = draft->present;
        prefix = "ha-";
    }
    const struct lq_array others =
        lq_keys_to_copy(planner->all.live, source, prefix, "", arena);

    for (size_t i = 0; i < others.count; ++i) {
        const struct lq_argument *const key = lq_array_at(&others, i);

        if (!lq_argument_find(draft->keys.items, draft->keys.count, key->key)) {
            lq_array_add(&keys, key, arena);
        }
    }
    for (size_t i = 0; i < draft->keys.count; ++i) {
        lq_array_add(&keys, lq_array_at(&draft->keys, i), arena);
    }
    draft->policy.keys = keys.items;
    draft->policy.key_count = keys.count;
    draft->definition = lq_live_table_of(keys.items, keys.count, arena);
}

/* Whether a policy, which may be NULL, has the definition of a draft. */
static bool has_definition(const struct lq_live_policy *policy,
                           const struct draft *draft)
{
    return policy &&
           lq_live_arguments_equal(&policy->definition, &draft->definition);
}

/* Raises the priority of a draft to at least `priority`. */
static void raise_to(struct draft *draft, double priority)
{
    if (priority > (double)draft->policy.priority) {
        draft->policy.priority =
            priority < (double)INT64_MAX ? (int64_t)priority : INT64_MAX;
    }
}

/*
 * Raises a draft above each policy for its queues that has another definition.
 * A priority never falls: a policy that goes must leave no drift behind, and a
 * run must not uncover what another run has just outranked.
 */
static void outrank(const struct planner *planner, struct draft *draft)
{
    for (size_t i = 0; i < draft->policy.queue_count; ++i) {
        const struct lq_array matching =
            lq_policies_matching(&planner->all.policies, draft->target,
                                 draft->policy.queues[i]->name, planner->arena);

        for (size_t k = 0; k < matching.count; ++k) {
            const struct lq_live_policy *const at =
                lq_array_pointer(&matching, k);

            if (at != draft->present && !has_definition(at, draft) &&
                lq_policy_name_read(at->name).kind != LQ_POLICY_MAIN) {
                raise_to(draft, at->priority + 1);
            }
        }
    }
    if (draft->present) {
        raise_to(draft, draft->present->priority);
    }
}

/* Whether a queue lacks its settings without a draft, or has them from it. */
static bool needs(const struct planner *planner, const struct draft *draft,
                  const struct lq_queue *queue)
{
    const struct lq_array winners = winners_of(&planner->all, draft, queue);

    for (size_t i = 0; i < winners.count; ++i) {
        const struct lq_live_policy *const at = lq_array_pointer(&winners, i);

        if (!at || at == draft->present) {
            return true;
        }
        if (!suffices(planner, draft, at) &&
            !(lq_name_is_own_policy(at->name) && has_definition(at, draft))) {
            return true;
        }
    }
    return false;
}

/*
 * Completes a draft for those of `count` queues that lie under the same policy
 * as `lead`. Returns whether any of them needs it.
 */
static bool complete(const struct planner *planner, struct draft *draft,
                     const struct lq_queue *lead, const struct lq_queue *queues,
                     size_t count)
{
    const struct lq_queue **const members =
        lq_alloc_array(planner->arena, count, sizeof(void *));
    const bool is_alone = planner->all.policies.count == 0;
    bool is_needed = false;

    if (!members) {
        return false;
    }
    draft->policy.queues = members;
    if (!is_alone) {
        choose_base(planner, draft, lead);
        define(planner, draft);
    }
    for (size_t i = 0; i < count; ++i) {
        if (is_alone || fits(planner, draft, &queues[i])) {
            members[draft->policy.queue_count++] = &queues[i];
            is_needed = is_needed || needs(planner, draft, &queues[i]);
        }
    }
    outrank(planner, draft);
    return is_needed;
}

/* Adds a draft to the result. */
static void add(struct planner *planner, const struct draft *draft)
{
    struct lq_policy policy = draft->policy;

    /* "queues" is printed for an unknown version, and serves on every version
     */
    if (draft->present && (draft->present->scope == LQ_LIVE_QUEUES ||
                           !planner->wants->broker.known)) {
        policy.apply_to =
            lq_planned_policy_of(draft->present, planner->arena).apply_to;
        if (lq_policy_differences(&policy, draft->present, planner->arena)
                    .count > 0 ||
            lq_policy_applies(planner->all.live, draft->present,
                              draft->target) == LQ_MATCH_NO) {
            policy = draft->policy;
        }
    }
    lq_array_add(&planner->list, &policy, planner->arena);
    lq_array_add(&planner->bases, &draft->basis, planner->arena);
}

/* Refuses a draft that is wrong for a bucket. Returns whether it is. */
static bool check_bucket(const struct planner *planner, struct draft *draft,
                         const struct lq_queue *bucket)
{
    if (fits(planner, draft, bucket) ||
        is_served_above(planner, draft, bucket,
                        (double)draft->policy.priority)) {
        return false;
    }
    const struct lq_array bases = bases_of(planner, draft, bucket);
    const struct lq_live_policy *const base =
        bases.count > 0 ? lq_array_pointer(&bases, 0) : NULL;
    const struct lq_live_policy *const rival =
        base ? base : draft->basis.repeated;

    if (rival) {
        refuse(planner, draft, rival, bucket,
               "is in force for only some buckets of an entry, and lilyq's "
               "policy is for all of them; let its pattern match the buckets "
               "of every delay, or displace it with a higher "
               "'policy_priority'");
    }
    return true;
}

/*
 * Adds the policy for a main queue alone, if the queue needs it. `shared` is
 * the entry's at-least-once policy if the run lists that, or else NULL.
 */
static void plan_main_queue(struct planner *planner,
                            const struct lq_queue *queue,
                            const struct draft *shared)
{
    struct draft draft = begin(planner, LQ_POLICY_MAIN, queue);

    if (shared && !draft.present && fits(planner, shared, queue)) {
        return;
    }
    bool is_needed = complete(planner, &draft, queue, queue, 1);

    if (shared &&
        !lq_live_arguments_equal(&shared->definition, &draft.definition)) {
        const double priority = (double)shared->policy.priority;

        is_needed |= !is_served_above(planner, &draft, queue, priority);
        raise_to(&draft, priority + 1);
    }
    if (is_needed) {
        add(planner, &draft);
    }
}

/* Adds the policies for a quorum main queue, and for the buckets after it. */
static void plan_at_least_once(struct planner *planner,
                               const struct lq_queue *queues, size_t count)
{
    struct draft draft = begin(planner, LQ_POLICY_AT_LEAST_ONCE, queues);
    const struct lq_queue *lead = &queues[count - 1];

    if (planner->all.policies.count == 0) {
        (void)complete(planner, &draft, lead, queues, count);
        add(planner, &draft);
        return;
    }
    /* a bucket that others serve may stay under their policy */
    while (lead > queues + 1 &&
           is_served_above(planner, &draft, lead, -HUGE_VAL)) {
        --lead;
    }
    bool is_needed = complete(planner, &draft, lead, queues, count);

    for (size_t i = 1; i < count; ++i) {
        if (is_needed || needs(planner, &draft, &queues[i])) {
            is_needed |= check_bucket(planner, &draft, &queues[i]);
        }
    }
    /* first, so that the main queue never gets the keys of the buckets */
    plan_main_queue(planner, queues, is_needed ? &draft : NULL);
    if (is_needed) {
        add(planner, &draft);
    }
}

/* Lists the names of lilyq's policies that match a DLQ, and that no file has.
 */
static struct lq_array own_policies_of(const struct planner *planner,
                                       enum lq_target target, const char *queue)
{
    const struct lq_array matching = lq_policies_matching(
        &planner->all.policies, target, queue, planner->arena);
    struct lq_array names = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < matching.count; ++i) {
        const char *const name = lq_live_policy_at(&matching, i)->name;

        if (lq_name_is_own_policy(name) &&
            !lq_map_get(&planner->defined, name)) {
            lq_array_add(&names, &name, planner->arena);
        }
    }
    return names;
}

/* Whether a former policy among these must stay for a queue outside the plan.
 */
static bool has_shared(struct planner *planner, const struct lq_array *names)
{
    for (size_t i = 0; i < names->count; ++i) {
        const char *const name = lq_array_pointer(names, i);

        if (!lq_name_is_former_policy(name)) {
            continue;
        }
        if (!planner->serving.arena) {
            planner->serving = lq_policies_of_others(
                planner->plan, &planner->all, planner->arena);
        }
        if (lq_map_get(&planner->serving, name)) {
            return true;
        }
    }
    return false;
}

/* Notes each of these policies once, as a retention that must go. */
static void note_retentions(struct planner *planner,
                            const struct lq_array *names)
{
    for (size_t i = 0; i < names->count; ++i) {
        const char *const name = lq_array_pointer(names, i);

        if (!lq_map_get(&planner->retention_names, name)) {
            lq_map_keep(&planner->retention_names, name, name);
            lq_array_add(&planner->retentions, &name, planner->arena);
        }
    }
}

/*
 * Adds the policy for a DLQ, if it needs one. Without keys, it needs one only
 * to outrank a retention that must stay for other queues.
 */
static void plan_dlq(struct planner *planner, const struct lq_queue *queue)
{
    /* a definition must not be empty, and the DLQ has this as an argument */
    static const struct lq_argument overflow = {"overflow", LQ_LONGSTR,
                                                "reject-publish", 0};
    struct draft draft =
        begin(planner,
              lq_queue_is_quorum(queue) ? LQ_POLICY_DLQ : LQ_POLICY_DLQ_CLASSIC,
              queue);

    if (draft.keys.count == 0) {
        const struct lq_array names =
            own_policies_of(planner, draft.target, queue->name);
        const bool has_no_retention =
            draft.present &&
            !lq_live_argument(&draft.present->definition, "message-ttl");

        if (!has_no_retention && !has_shared(planner, &names)) {
            note_retentions(planner, &names);
            return;
        }
        lq_array_add(&draft.keys, &overflow, planner->arena);
    }
    if (complete(planner, &draft, queue, queue, 1)) {
        add(planner, &draft);
    }
}

/* Notes the retention of each classic DLQ that has moved to a definitions file.
 */
static void check_defined_queues(struct planner *planner)
{
    const struct lq_topology *const plan = planner->plan;

    for (size_t i = 0; planner->all.policies.count > 0 && i < plan->queue_count;
         ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->logical || queue->ownership == LQ_EXTERNAL ||
            lq_target_on(planner->live, queue) != LQ_TARGET_CLASSIC) {
            continue;
        }
        const struct lq_array names =
            own_policies_of(planner, LQ_TARGET_CLASSIC, queue->name);

        if (names.count == 1 &&
            lq_policy_name_read(lq_array_pointer(&names, 0)).entry) {
            note_retentions(planner, &names);
        }
    }
}

/* Whether the earlier files of a sync have a policy in the planner's vhost. */
static bool was_defined(const struct planner *planner, const char *name)
{
    for (const struct lq_topology *at = planner->wants->earlier; at;
         at = at->next) {
        if (at->listed &&
            !lq_str_equal_or_null(at->vhost, planner->live->vhost)) {
            continue;
        }
        for (size_t i = 0; i < at->policy_count; ++i) {
            if (lq_str_equal(at->policies[i].name, name)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether a sync with these files deletes a policy that is not lilyq's. */
static bool is_leaving(const struct planner *planner, const char *name)
{
    const struct lq_live *const live = planner->live;
    const struct lq_topology *const files = lq_whole(planner->plan);
    const char *const line = lq_line_of(LQ_LINE_POLICY, name, planner->arena);

    if (files->skips_policies || lq_map_get(&planner->defined, name) ||
        lq_removal_of(files, LQ_FORGET, live->vhost, name) ||
        lq_other_owner(live, files->owner, line)) {
        return false;
    }
    const bool is_claimed =
        planner->wants->deletes_unplanned && lq_has_definitions(files);

    if (!planner->plan->only && (is_claimed || was_defined(planner, name))) {
        return true;
    }
    const struct lq_owner_list *const list = lq_list_of_plan(files, live);

    return list && lq_line_set_has(&list->lines, line);
}

/* Prepares `all` and `foreign`, for a broker that has the files' policies. */
static enum lq_status read_policies(struct planner *planner)
{
    const struct lq_live *const live = planner->live;
    struct lq_arena *const arena = planner->arena;
    struct lq_map left_out = {.arena = arena};
    struct lq_live *const states = lq_alloc_array(arena, 2, sizeof(*states));

    if (!states) {
        return LQ_NOMEM;
    }
    states[0] = lq_live_without_interim_policies(live, arena);
    for (size_t i = 0; i < live->policies.count; ++i) {
        const char *const name = lq_live_policy_at(&live->policies, i)->name;

        if (lq_name_is_own_policy(name) ||
            lq_has_prefix(name, LQ_FORMER_POLICY_PREFIX) ||
            is_leaving(planner, name)) {
            lq_map_keep(&left_out, name, name);
        }
    }
    states[1] = lq_live_without_policies(&states[0], &left_out, arena);
    if (lq_policies_init(&planner->all, &states[0], arena) != LQ_OK) {
        return LQ_NOMEM;
    }
    /* a tie that a queue has won may go the other way at the next write */
    planner->all = lq_policies_unreported(planner->all);
    return lq_policies_init(&planner->foreign, &states[1], arena);
}

/* The number of buckets that follow the main queue at `index` in a plan. */
static size_t count_buckets(const struct lq_topology *entries, size_t index)
{
    size_t end = index + 1;

    while (end < entries->queue_count &&
           entries->queues[end].role == LQ_ROLE_RETRY) {
        ++end;
    }
    return end - index - 1;
}

enum lq_status lq_own_policies_for(const struct lq_topology *plan,
                                   const struct lq_policy_wants *wants,
                                   const struct lq_live *live,
                                   struct lq_arena *arena,
                                   struct lq_own_policies *out)
{
    const struct lq_topology *const entries = lq_v2_part(plan);
    const struct lq_topology *const files = lq_whole(plan);
    const struct lq_live future =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    struct planner planner = {.plan = plan,
                              .wants = wants,
                              .live = &future,
                              .arena = arena,
                              .defined.arena = arena,
                              .list.item_size = sizeof(struct lq_policy),
                              .bases.item_size = sizeof(struct lq_policy_basis),
                              .retentions.item_size = sizeof(const char *),
                              .retention_names.arena = arena};

    for (size_t i = 0; i < files->policy_count; ++i) {
        lq_map_keep(&planner.defined, files->policies[i].name, files);
    }
    if (arena->failed || read_policies(&planner) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < entries->queue_count && !arena->failed; ++i) {
        const struct lq_queue *const queue = &entries->queues[i];

        if (queue->ownership != LQ_FRAMEWORK_MANAGED) {
            continue;
        }
        if (queue->role == LQ_ROLE_DEAD_LETTER) {
            plan_dlq(&planner, queue);
        } else if (queue->role == LQ_ROLE_MAIN && lq_queue_is_quorum(queue)) {
            plan_at_least_once(&planner, queue, 1 + count_buckets(entries, i));
        }
    }
    check_defined_queues(&planner);
    *out = (struct lq_own_policies){planner.list.items, planner.list.count,
                                    planner.bases.items, planner.retentions};
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_own_policies_build(const struct lq_topology *plan,
                                     const struct lq_policy_wants *wants,
                                     struct lq_diags *diags,
                                     struct lq_own_policies *out)
{
    struct lq_live empty;

    lq_live_init(&empty, plan->vhost, diags->arena);
    const enum lq_status status =
        lq_own_policies_for(plan, wants, &empty, diags->arena, out);

    for (size_t i = 0; status == LQ_OK && i < out->count; ++i) {
        if (out->bases[i].conflict) {
            return lq_error(diags, NULL, "policy '%s': %s", out->list[i].name,
                            out->bases[i].conflict);
        }
    }
    return status;
}

void lq_json_own_policy(struct lq_json *json, const struct lq_policy *policy)
{
    lq_json_text(json, "pattern", policy->pattern);
    lq_json_text(json, "apply-to", policy->apply_to);
    lq_json_integer(json, "priority", policy->priority);
    lq_json_arguments(json, "definition", policy->keys, policy->key_count);
}
