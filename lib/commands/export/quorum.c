#include "commands/export/quorum.h"

#include "change/loss/loss.h"
#include "change/steps/deployed.h"
#include "commands/export/default_type.h"
#include "commands/export/delay_queues.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/names.h"
#include "core/model/violations.h"
#include "core/policy/replaceable.h"
#include "core/policy/transition.h"
#include "core/routing/worker.h"
#include "core/state/planned.h"
#include "core/state/system.h"

#include <string.h>

/* A virtual host before or after the conversion. */
struct vhost_state {
    struct lq_topology plan;
    struct lq_live live;         /* of `plan`, with its operator policies */
    struct lq_policies policies; /* of `live` */
    struct lq_array omitted;     /* policies of the broker that `plan` lacks */
};

/* Whether only classic queues use a policy key, or its argument. */
static bool is_classic_key(const char *key)
{
    key += lq_has_prefix(key, "x-") ? 2 : 0;
    return lq_has_prefix(key, "ha-") ||
           lq_is_listed("queue-master-locator, queue-mode, queue-version", key);
}

/*
 * Replaces the arguments of a queue or the keys of a policy by those for quorum
 * queues. A table that is not `for_quorum` keeps its overflow and queue-mode.
 * Returns what is lost, such as ", ha-mode, queue-mode"; or "".
 */
static const char *convert_table(const struct lq_argument **table,
                                 size_t *count, bool for_quorum,
                                 struct lq_arena *arena)
{
    struct lq_array kept = {.item_size = sizeof(**table)};
    const char *lost = "";

    for (size_t i = 0; i < *count; ++i) {
        struct lq_argument item = (*table)[i];

        if (is_classic_key(item.key) &&
            (for_quorum || !lq_str_equal(item.key, "queue-mode"))) {
            lost = lq_format(arena, "%s, %s", lost, item.key);
            continue;
        }
        if (lq_str_equal(item.key, "x-queue-type")) {
            item.text = "quorum";
        }
        /* with this overflow, a quorum queue drops its oldest messages */
        if (for_quorum && lq_is_listed("overflow, x-overflow", item.key) &&
            lq_str_equal_or_null(item.text, "reject-publish-dlx")) {
            item.text = "reject-publish";
            lost = lq_format(arena,
                             "%s, the dead-lettering of rejected publishes "
                             "(%s is now reject-publish)",
                             lost, item.key);
        }
        lq_array_add(&kept, &item, arena);
    }
    lq_array_sort(&kept, lq_compare_names);
    *table = kept.items;
    *count = kept.count;
    return lost;
}

/* Whether a queue has the name of an entry's main queue, bucket or DLQ. */
static bool is_of_entry(const struct lq_live *live, const char *name)
{
    return strstr(name, LQ_DEAD_LETTER_QUEUE_SUFFIX) ||
           strstr(name, LQ_RETRY_EXCHANGE_SUFFIX ".") ||
           lq_live_queue(live, lq_name_join(live->arena, name,
                                            LQ_DEAD_LETTER_QUEUE_SUFFIX));
}

/* Why sync would not replace the queue of that name by `quorum`, or NULL. */
static const char *find_obstacle(struct lq_replace_query *query,
                                 const struct lq_queue *quorum)
{
    const char *const name = quorum->name;
    const struct lq_array violations = lq_queue_violations(
        lq_newest_version(), quorum, "quorum", query->arena);
    const struct lq_array found =
        lq_rename_obstacles(query, quorum, name, false);
    const struct lq_obstacle *const obstacles = found.items;
    const char *reason = lq_violations_text(&violations, query->arena);

    if (lq_is_system_queue(query->live, name)) {
        return "a plugin declares it";
    }
    if (is_of_entry(query->live, name)) {
        return "it belongs to a queue entry; set 'queue_type' there";
    }
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(query->live, name);
         at; at = at->next) {
        if (!lq_arguments_are_exact(&at->arguments, false)) {
            return "the management API does not report the arguments of its "
                   "bindings exactly";
        }
    }
    for (size_t i = 0; !reason && i < found.count; ++i) {
        if (obstacles[i].refuses) {
            reason = lq_format(query->arena, "it %s", obstacles[i].reason);
        }
    }
    return reason;
}

/* Adds a policy to a list; the very one of `earlier` if that is the same. */
static void add_policy(struct lq_array *list, const struct lq_policy *policy,
                       const struct lq_ready_policies *earlier,
                       struct lq_arena *arena)
{
    const struct lq_ready_policy *const same =
        lq_map_get(&earlier->by_name, policy->name);
    const struct lq_live_policy *const item =
        lq_policy_once_set(policy, same ? same->policy : NULL, arena);

    if (item) {
        lq_array_add(list, &item, arena);
    }
}

/*
 * Fills in a state from its `plan`. From `earlier`, which has no `live` for
 * files, come the version and the winners of the ties that stay as they are.
 * The arena notes a lack of memory.
 */
static void read_state(struct vhost_state *state,
                       const struct lq_policies *earlier,
                       struct lq_arena *arena)
{
    const struct lq_topology *const plan = &state->plan;
    struct lq_live *const live = &state->live;

    lq_arena_note(arena, lq_live_of(plan, arena, live));
    live->version = earlier->live ? earlier->live->version : NULL;
    for (size_t i = 0; earlier->live && i < live->queues.count; ++i) {
        struct lq_live_queue *const queue = lq_array_pointer(&live->queues, i);
        const struct lq_live_queue *const old =
            lq_live_queue(earlier->live, queue->name);

        /* the broker decides a tie anew for a converted queue */
        if (old && lq_str_equal_or_null(old->type, queue->type)) {
            queue->policy = old->policy;
            queue->operator_policy = old->operator_policy;
        }
    }
    live->policies.count = 0;
    for (size_t i = 0; i < plan->policy_count; ++i) {
        add_policy(&live->policies, &plan->policies[i], &earlier->policies,
                   arena);
    }
    for (size_t i = 0; i < state->omitted.count; ++i) {
        lq_array_add(&live->policies, lq_array_at(&state->omitted, i), arena);
    }
    for (size_t i = 0; i < plan->operator_policy_count; ++i) {
        struct lq_policy policy = plan->operator_policies[i];

        if (plan->converted) {
            convert_table(&policy.keys, &policy.key_count, false, arena);
        }
        if (policy.key_count) {
            add_policy(&live->operator_policies, &policy,
                       &earlier->operator_policies, arena);
        }
    }
    lq_arena_note(arena, lq_policies_init(&state->policies, live, arena));
}

/* The policies that an owner's export leaves out. They stay as they are. */
static struct lq_array list_omitted(const struct lq_topology *plan,
                                    const struct lq_live *reading,
                                    struct lq_arena *arena)
{
    struct lq_array omitted = {.item_size = sizeof(void *)};
    struct lq_map planned = {.arena = arena};

    for (size_t i = 0; i < plan->policy_count; ++i) {
        lq_map_keep(&planned, plan->policies[i].name, plan);
    }
    for (size_t i = 0; plan->owner && reading && i < reading->policies.count;
         ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(&reading->policies, i);

        if (!lq_map_get(&planned, policy->name)) {
            lq_array_add(&omitted, &policy, arena);
        }
    }
    return omitted;
}

/* The policy that a queue has in a state: none, one, or all of an open tie. */
static struct lq_array policies_of(const struct vhost_state *state,
                                   const struct lq_queue *queue)
{
    struct lq_arena *const arena = state->live.arena;
    const enum lq_target target = lq_target_of_type(lq_queue_type_name(queue));
    const struct lq_winner found =
        lq_policies_find(&state->policies, target, queue->name).policy;
    struct lq_array list = {.item_size = sizeof(void *)};

    if (found.rival) {
        list = lq_policies_first_possible(&state->policies.policies, target,
                                          queue->name, SIZE_MAX, arena);
        /* the last item is NULL if none of them is certain to match */
        list.count -=
            list.count > 0 && !lq_array_pointer(&list, list.count - 1);
    } else if (found.policy) {
        lq_array_add(&list, &found.policy, arena);
    }
    return list;
}

/* Whether a policy for quorum queues may be in force for a queue. */
static bool has_quorum_policy(const struct vhost_state *state,
                              const struct lq_queue *queue)
{
    const struct lq_array list = policies_of(state, queue);

    for (size_t i = 0; i < list.count; ++i) {
        if (lq_live_policy_at(&list, i)->scope == LQ_LIVE_QUORUM_QUEUES) {
            return true;
        }
    }
    return false;
}

/* Whether the pattern of a policy may match a quorum queue of a plan. */
static bool matches_quorum(const struct lq_policy *policy,
                           const struct lq_topology *plan,
                           struct lq_arena *arena)
{
    struct lq_regex *const pattern = lq_regex_compile(policy->pattern, arena);

    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (lq_queue_is_quorum(&plan->queues[i]) &&
            lq_regex_match(pattern, plan->queues[i].name) != LQ_MATCH_NO) {
            return true;
        }
    }
    return false;
}

/*
 * Gives `plan` the policies of `before`, as they suit its queues. Warns of lost
 * keys unless `diags` is NULL.
 */
static void convert_policies(const struct vhost_state *before,
                             struct lq_topology *plan, struct lq_diags *diags)
{
    struct lq_arena *const arena = before->live.arena;
    struct lq_array kept = {.item_size = sizeof(struct lq_policy)};
    struct lq_map extended = {.arena = arena}; /* set of their names */
    struct lq_map of_classic = extended; /* those of queues that stay classic */

    for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
        const struct lq_array owns =
            policies_of(before, &before->plan.queues[i]);
        const bool is_quorum = lq_queue_is_quorum(&plan->queues[i]);
        /* a policy follows its queue, unless one for quorum queues awaits it */
        const bool follows =
            is_quorum && !has_quorum_policy(before, &plan->queues[i]);

        for (size_t k = 0; k < owns.count; ++k) {
            const struct lq_live_policy *const own =
                lq_live_policy_at(&owns, k);

            if (!is_quorum) {
                lq_map_keep(&of_classic, own->name, plan);
            } else if (follows && own->scope == LQ_LIVE_CLASSIC_QUEUES) {
                lq_map_keep(&extended, own->name, plan);
            }
        }
    }
    for (size_t i = 0; i < before->plan.policy_count; ++i) {
        struct lq_policy policy = before->plan.policies[i];

        if (lq_map_get(&extended, policy.name)) {
            policy.apply_to = "queues";
        }
        const bool for_quorum =
            !lq_map_get(&of_classic, policy.name) ||
            (!lq_str_equal(policy.apply_to, "classic_queues") &&
             matches_quorum(&policy, plan, arena));
        const char *const lost =
            convert_table(&policy.keys, &policy.key_count, for_quorum, arena);

        if (diags && *lost) {
            lq_warning(diags, policy.place, "policy '%s' loses%s%s",
                       policy.name, lost + 1,
                       policy.key_count ? "" : ", and is left out");
        }
        if (policy.key_count) {
            lq_array_add(&kept, &policy, arena);
        }
    }
    plan->policies = kept.items;
    plan->policy_count = kept.count;
}

/* Names the policies of an open tie, and says what is unknown about them. */
static void warn_of_tie(const struct lq_queue *queue,
                        const struct lq_array *tied, const char *unknown,
                        struct lq_diags *diags)
{
    struct lq_few names = {.count = 0};

    for (size_t i = 0; i < tied->count; ++i) {
        lq_few_add(&names, lq_format(diags->arena, "'%s'",
                                     lq_live_policy_at(tied, i)->name));
    }
    lq_warning(diags, queue->place,
               "policies %s match queue '%s' with the same priority, and it is "
               "unknown which one %s; give the policy that is meant a higher "
               "priority",
               lq_few_text(&names, diags->arena), queue->name, unknown);
}

/* Names the arguments that each queue has `lost`, and its new policy. */
static void warn_of_changes(const struct vhost_state *before,
                            const struct vhost_state *after,
                            const char *const *lost, struct lq_diags *diags)
{
    for (size_t i = 0; i < before->plan.queue_count; ++i) {
        const struct lq_queue *const queue = &after->plan.queues[i];
        const struct lq_array was =
            policies_of(before, &before->plan.queues[i]);
        const struct lq_array will = policies_of(after, queue);
        const char *name = NULL; /* of a policy that is new to the queue */

        if (lost[i] && *lost[i]) {
            lq_warning(diags, queue->place, "queue '%s' loses%s", queue->name,
                       lost[i] + 1);
        }
        if (lost[i] && was.count > 1) {
            warn_of_tie(queue, &was, "is in force now", diags);
        }
        /* it has lost the keys for which the queue ignored it, or a policy of a
           higher priority is left out */
        for (size_t k = 0; !name && k < will.count; ++k) {
            const char *const next = lq_live_policy_at(&will, k)->name;

            if (!lq_is_possible(&was,
                                lq_policy_named(&before->policies, next))) {
                name = next;
            }
        }
        if (name && will.count > 1) {
            warn_of_tie(queue, &will, "will be in force", diags);
        } else if (name) {
            lq_warning(diags, queue->place,
                       "queue '%s' comes under policy '%s', which is not in "
                       "force on it now",
                       queue->name, name);
        }
    }
}

/*
 * Converts every classic queue, and takes that back where sync would refuse.
 * Returns how many queues it has converted.
 */
static size_t convert_vhost(struct lq_topology *plan,
                            const struct lq_quorum_source *source,
                            struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct vhost_state before = {.plan = *plan};
    struct vhost_state after = before;
    const struct lq_live *const reading =
        plan->vhost ? lq_map_get(&source->readings, plan->vhost) : NULL;
    struct lq_replace_query query = {.live = reading ? reading : &before.live,
                                     .before = &before.policies,
                                     .after = &after.policies,
                                     .publishers_stopped = true,
                                     .arena = arena};
    struct lq_queue *const queues =
        lq_alloc_array(arena, plan->queue_count, sizeof(*queues));
    /* for each queue, the result of convert_table(); NULL: it stays as it is */
    const char **const lost =
        lq_alloc_array(arena, plan->queue_count, sizeof(*lost));
    struct lq_policies of_broker = {0};
    size_t count = 0;

    if (reading) {
        lq_arena_note(arena, lq_policies_init(&of_broker, reading, arena));
    }
    before.omitted = after.omitted = list_omitted(plan, reading, arena);
    read_state(&before, &of_broker, arena);
    lq_live_take_shovels(&before.live, &source->records);
    for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
        struct lq_queue *const queue = &queues[i];

        *queue = plan->queues[i];
        if (queue->ownership != LQ_EXTERNAL &&
            lq_str_equal(lq_live_queue(&before.live, queue->name)->type,
                         "classic")) {
            (void)lq_planned_set_type(queue, "quorum", arena);
            lost[i] = convert_table(&queue->arguments, &queue->argument_count,
                                    true, arena);
            ++count;
        }
    }
    after.plan.queues = queues;
    after.plan.listed = after.plan.converted = true;
    /* obstacles depend on the new policies, and those on what stays classic */
    for (size_t asked = SIZE_MAX; count < asked && !arena->failed;) {
        asked = count;
        convert_policies(&before, &after.plan, NULL);
        read_state(&after, &before.policies, arena);
        for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
            const char *const obstacle =
                lost[i] ? find_obstacle(&query, &queues[i]) : NULL;

            if (obstacle) {
                lq_warning(diags, queues[i].place,
                           "queue '%s' stays classic, without mirrors: %s",
                           queues[i].name, obstacle);
                queues[i] = plan->queues[i];
                lost[i] = NULL;
                --count;
            }
        }
    }
    if (arena->failed) {
        return 0;
    }
    convert_policies(&before, &after.plan, diags);
    warn_of_changes(&before, &after, lost, diags);
    struct lq_vhost_change change =
        lq_vhost_change_of(&before.live, NULL, arena);

    lq_vhost_change_add(&change, &after.live);
    const struct lq_array losses = lq_losses_find(&change);

    lq_losses_warn(&losses, diags);
    lq_warn_unchecked_winners(&change, diags);
    lq_protect_delay_queues(&after.plan, &before.live, &after.live, diags);
    *plan = after.plan;
    return count;
}

static void convert_operator_policies(json_t *parameters,
                                      struct lq_diags *diags)
{
    for (size_t i = json_array_size(parameters); i-- > 0;) {
        const json_t *const parameter = json_array_get(parameters, i);
        json_t *const definition =
            json_object_get(json_object_get(parameter, "value"), "definition");
        const char *key = NULL;
        json_t *value = NULL;
        void *next = NULL;

        if (!lq_json_text_is(parameter, "component", "operator_policy")) {
            continue;
        }
        json_object_foreach_safe(definition, next, key, value)
        {
            if (is_classic_key(key)) {
                lq_warning(diags, NULL,
                           "operator policy '%s' of vhost '%s' loses %s; that "
                           "is deployed only with '--whole-file'",
                           lq_json_get_text(parameter, "name", ""),
                           lq_json_get_text(parameter, "vhost", "/"), key);
                (void)json_object_del(definition, key);
            }
        }
        if (json_object_size(definition) == 0) {
            (void)json_array_remove(parameters, i);
        }
    }
}

const struct lq_topology *
lq_convert_to_quorum(const struct lq_topology *first,
                     const struct lq_quorum_source *source, json_t *records,
                     struct lq_diags *diags)
{
    const bool several = first->next;
    struct lq_topology *copy = NULL;
    size_t count = 0;
    bool may_set_default = false;

    for (const struct lq_topology **link = &first;
         *link && (copy = lq_clone(diags->arena, *link, sizeof(*copy)));
         link = &copy->next) {
        diags->vhost = several ? copy->vhost : NULL;
        const struct lq_topology original = *copy;
        const size_t converted = convert_vhost(copy, source, diags);

        count += converted;
        /* the file keeps a default that an earlier conversion has written */
        if (converted > 0 ||
            (source->conversion.sets_default &&
             (!several ||
              lq_str_equal_or_null(copy->default_queue_type, "quorum")))) {
            may_set_default |= lq_convert_default_type(&original, copy, source,
                                                       records, diags);
        }
        *link = copy;
    }
    diags->vhost = NULL;
    convert_operator_policies(json_object_get(records, "parameters"), diags);
    if (count > 0) {
        lq_warning(diags, NULL,
                   "%s changed to quorum. Applications must declare them with "
                   "the new arguments, and use no global prefetch. Since "
                   "RabbitMQ 4.0, they dead-letter or else delete a message "
                   "after 20 redeliveries, unless a policy sets another "
                   "delivery-limit",
                   lq_counted(diags->arena, count, "queue"));
    }
    if (may_set_default) {
        lq_warning(diags, NULL,
                   source->conversion.sets_default
                       ? "deploy the default type with 'lilyq sync --live "
                         "--whole-file'; but %s"
                       : "applications that declare no type can stay as they "
                         "are if quorum becomes the default type, which "
                         "'--default-type' writes; but %s",
                   LQ_DEFAULT_TYPE_HAZARD);
    }
    return first;
}
