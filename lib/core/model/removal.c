#include "core/model/removal.h"

#include "core/base/text.h"
#include "core/model/names.h"

const char *const lq_removal_members[LQ_REMOVAL_KINDS] = {"lilyq_retire",
                                                          "lilyq_forget"};

const struct lq_removal *lq_removal_of(const struct lq_topology *plan,
                                       enum lq_removal_kind kind,
                                       const char *vhost, const char *name)
{
    const struct lq_removal *at =
        plan->removals ? lq_map_get(&plan->removals->by_name, name) : NULL;

    while (at && (at->kind != kind ||
                  (at->vhost && !lq_str_equal_or_null(at->vhost, vhost)))) {
        at = at->next;
    }
    return at;
}

const struct lq_removal *lq_queue_removal(const struct lq_topology *plan,
                                          enum lq_removal_kind kind,
                                          const char *vhost, const char *queue)
{
    const struct lq_removal *const own =
        lq_removal_of(plan, kind, vhost, queue);

    return own || !lq_has_removals(plan)
               ? own
               : lq_removal_of(
                     plan, kind, vhost,
                     lq_name_entry(queue, plan->removals->by_name.arena));
}

static void add_names_in_use(const struct lq_topology *plan, struct lq_map *set)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        if (at->ownership != LQ_EXTERNAL) {
            lq_map_keep(set, at->name, plan);
        }
        if (at->renamed_from) {
            lq_map_keep(set, at->renamed_from, plan);
        }
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (plan->exchanges[i].ownership != LQ_EXTERNAL) {
            lq_map_keep(set, plan->exchanges[i].name, plan);
        }
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        lq_map_keep(set, plan->policies[i].name, plan);
    }
    for (size_t i = 0; i < plan->operator_policy_count; ++i) {
        lq_map_keep(set, plan->operator_policies[i].name, plan);
    }
}

bool lq_may_forget(const struct lq_topology *plan, const char *name,
                   struct lq_map *in_use)
{
    if (in_use->count == 0) {
        add_names_in_use(plan, in_use);
    }
    return !lq_map_get(in_use, name) &&
           !lq_removal_of(plan, LQ_RETIRE, plan->vhost, name);
}

const char *lq_removal_key(const struct lq_topology *plan,
                           enum lq_removal_kind kind)
{
    static const char *const keys[] = {"'retire' of [broker]",
                                       "'forget' of [broker]"};

    if (plan->removals && plan->removals->keys[kind]) {
        return plan->removals->keys[kind];
    }
    return keys[kind];
}
