#include "export/quorum.h"

#include "base/text.h"
#include "live/planned.h"
#include "live/system.h"
#include "model/arguments.h"
#include "model/names.h"
#include "model/violations.h"
#include "policy/in_force.h"

#include <string.h>

/* Whether only classic queues use a policy key, or its argument. */
static bool is_classic_key(const char *key)
{
    key += lq_has_prefix(key, "x-") ? 2 : 0;
    return lq_has_prefix(key, "ha-") ||
           lq_is_listed("queue-master-locator, queue-mode, queue-version", key);
}

/*
 * Replaces the arguments of a queue or the keys of a policy by those for quorum
 * queues. Returns what is lost, such as ", ha-mode, queue-mode"; or "".
 */
static const char *convert_table(const struct lq_argument **table,
                                 size_t *count, struct lq_arena *arena)
{
    struct lq_array kept = {.item_size = sizeof(**table)};
    const char *lost = "";

    for (size_t i = 0; i < *count; ++i) {
        struct lq_argument item = (*table)[i];

        if (is_classic_key(item.key)) {
            lost = lq_format(arena, "%s, %s", lost, item.key);
            continue;
        }
        if (lq_str_equal(item.key, "x-queue-type")) {
            item.text = "quorum";
        }
        /* with this overflow, a quorum queue drops its oldest messages */
        if (lq_is_listed("overflow, x-overflow", item.key) &&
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

/* Converts a classic queue, or says why it stays one. Whether it did. */
static bool convert_queue(struct lq_queue *queue, const struct lq_live *live,
                          struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_queue quorum = *queue;

    (void)lq_planned_set_type(&quorum, "quorum", arena);
    const char *const lost =
        convert_table(&quorum.arguments, &quorum.argument_count, arena);
    struct lq_array violations =
        lq_queue_violations(lq_newest_version(), &quorum, "quorum", arena);
    const char *obstacle = lq_violations_text(&violations, arena);
    if (lq_is_system_queue(live, queue->name)) {
        obstacle = "a plugin declares it";
    } else if (is_of_entry(live, queue->name)) {
        obstacle = "it belongs to a queue entry; set 'queue_type' there";
    }
    if (obstacle) {
        lq_warning(diags, queue->place,
                   "queue '%s' stays classic, without mirrors: %s", queue->name,
                   obstacle);
        return false;
    }
    if (*lost) {
        lq_warning(diags, queue->place, "queue '%s' loses%s", queue->name,
                   lost + 1);
    }
    *queue = quorum;
    return true;
}

/* `extended` has the names of those that are to apply to all types of queue. */
static void convert_policies(struct lq_topology *plan,
                             const struct lq_map *extended,
                             struct lq_diags *diags)
{
    struct lq_array kept = {.item_size = sizeof(struct lq_policy)};

    for (size_t i = 0; i < plan->policy_count; ++i) {
        struct lq_policy policy = plan->policies[i];
        const char *const lost =
            convert_table(&policy.keys, &policy.key_count, diags->arena);

        if (*lost) {
            lq_warning(diags, policy.place, "policy '%s' loses%s%s",
                       policy.name, lost + 1,
                       policy.key_count ? "" : ", and is left out");
        }
        if (lq_map_get(extended, policy.name)) {
            policy.apply_to = "queues";
        }
        if (policy.key_count) {
            lq_array_add(&kept, &policy, diags->arena);
        }
    }
    plan->policies = kept.items;
    plan->policy_count = kept.count;
}

/* Prepares the policies of a plan; the arena notes a lack of memory. */
static void read_policies(const struct lq_topology *plan, struct lq_live *live,
                          struct lq_arena *arena, struct lq_policies *out)
{
    lq_arena_note(arena, lq_live_of(plan, arena, live));
    lq_arena_note(arena, lq_policies_init(out, live, arena));
}

/* The policy of a queue that has that type, or NULL. */
static const struct lq_live_policy *
policy_of(const struct lq_policies *policies, const char *type,
          const char *queue)
{
    return lq_policies_find(policies, lq_target_of_type(type), queue)
        .policy.policy;
}

/*
 * A policy may come into force because it has lost the keys for which a queue
 * ignored it, or because one of a higher priority is left out.
 */
static void warn_of_new_policies(const struct lq_topology *plan,
                                 const struct lq_policies *before,
                                 struct lq_diags *diags)
{
    struct lq_live live;
    struct lq_policies after;

    read_policies(plan, &live, diags->arena, &after);
    for (size_t i = 0; i < plan->queue_count && !diags->arena->failed; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];
        const struct lq_live_policy *const was =
            policy_of(before, lq_live_queue(before->live, queue->name)->type,
                      queue->name);
        const struct lq_live_policy *const will =
            policy_of(&after, lq_queue_type_name(queue), queue->name);

        if (will && !(was && lq_str_equal(was->name, will->name))) {
            lq_warning(diags, queue->place,
                       "queue '%s' comes under policy '%s', which is not in "
                       "force on it now",
                       queue->name, will->name);
        }
    }
}

/* Returns how many queues it has converted. */
static size_t convert_vhost(struct lq_topology *plan, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_array queues = {.item_size = sizeof(struct lq_queue)};
    struct lq_map extended = {.arena = arena};
    struct lq_live live;
    struct lq_policies before;
    size_t count = 0;

    read_policies(plan, &live, arena, &before);
    for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
        struct lq_queue queue = plan->queues[i];
        const char *const type = lq_live_queue(&live, queue.name)->type;

        if (queue.ownership != LQ_EXTERNAL && lq_str_equal(type, "classic") &&
            convert_queue(&queue, &live, diags)) {
            const struct lq_live_policy *const own =
                policy_of(&before, type, queue.name);
            const struct lq_live_policy *const next =
                policy_of(&before, "quorum", queue.name);

            /* its policy follows it, unless one for quorum queues awaits it */
            if (own && own->scope == LQ_LIVE_CLASSIC_QUEUES &&
                !(next && next->scope == LQ_LIVE_QUORUM_QUEUES)) {
                lq_map_keep(&extended, own->name, plan);
            }
            ++count;
        }
        lq_array_add(&queues, &queue, arena);
    }
    plan->queues = queues.items;
    plan->queue_count = queues.count;
    convert_policies(plan, &extended, diags);
    warn_of_new_policies(plan, &before, diags);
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

const struct lq_topology *lq_convert_to_quorum(const struct lq_topology *first,
                                               json_t *records,
                                               struct lq_diags *diags)
{
    const bool several = first->next;
    struct lq_topology *copy = NULL;
    size_t count = 0;

    for (const struct lq_topology **link = &first;
         *link && (copy = lq_clone(diags->arena, *link, sizeof(*copy)));
         link = &copy->next) {
        diags->vhost = several ? copy->vhost : NULL;
        count += convert_vhost(copy, diags);
        copy->listed = copy->converted = true;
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
    return first;
}
