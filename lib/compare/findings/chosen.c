#include "compare/findings/chosen.h"

#include "compare/findings/advice.h"
#include "compare/findings/defined.h"
#include "compare/findings/index.h"
#include "compare/findings/listed.h"
#include "compare/findings/unplanned.h"
#include "core/base/text.h"
#include "core/model/names.h"

bool lq_only_has(const char *const *only, const char *name)
{
    while (only && *only && !lq_str_equal(*only, name)) {
        ++only;
    }
    return !only || *only;
}

/* Whether a plan has an exchange, be it external. */
static bool has_exchange(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (lq_str_equal(plan->exchanges[i].name, name)) {
            return true;
        }
    }
    return false;
}

/* Whether a queue is named, or is a bucket or DLQ of a named entry. */
static bool names_queue(const char *const *only, const struct lq_topology *plan,
                        const struct lq_map *renames, const char *queue,
                        struct lq_arena *arena)
{
    const char *const entry = lq_name_entry(queue, arena);

    /* a rename leaves the buckets of the former name */
    for (size_t i = 0; entry != queue && i < plan->queue_count; ++i) {
        if (lq_str_equal_or_null(lq_former_name(&plan->queues[i], renames),
                                 entry) &&
            lq_only_has(only, plan->queues[i].name)) {
            return true;
        }
    }
    return lq_only_has(only, queue) || lq_only_has(only, entry);
}

/*
 * Whether an exchange or policy is named. Others may have given theirs the name
 * of a planned queue, so that name covers only what the files have had.
 */
static bool names_other(const char *const *only, const struct lq_topology *plan,
                        const struct lq_finding *finding, const char *name)
{
    return lq_only_has(only, name) &&
           !(lq_finding_is_undefined(finding) && lq_queue_named(plan, name));
}

bool lq_only_deletes(const char *const *only, const struct lq_topology *plan,
                     const struct lq_map *renames,
                     const struct lq_finding *finding, struct lq_arena *arena)
{
    const struct lq_binding *const binding = finding->binding;

    /* a queue that returns to service must lose the policy of its retirement */
    if (finding->retired) {
        return plan->whole
                   ? lq_queue_named(plan, finding->retired) != NULL
                   : names_queue(only, plan, renames, finding->retired, arena);
    }
    /* `logical` may only share an exchange: with another entry, or with a queue
       that is bound by another key */
    if (finding->logical && !lq_finding_is_of_gone(finding) &&
        lq_only_has(only, finding->logical->entry->name) &&
        (!lq_finding_is_foreign(finding) || lq_plan_has_key(plan, binding))) {
        return true;
    }
    /* a removed exchange cannot go without the bindings from it */
    if (binding && plan->entries &&
        names_other(only, plan, finding, binding->source) &&
        !has_exchange(plan, binding->source)) {
        return true;
    }
    if (finding->resource == LQ_QUEUE || (binding && !finding->to_exchange)) {
        return names_queue(only, plan, renames, finding->name, arena);
    }
    return names_other(only, plan, finding, finding->name);
}

/* Whether a finding is about an unplanned object that the part leaves alone. */
static bool is_left_alone(const struct lq_topology *part,
                          const struct lq_finding *finding,
                          struct lq_arena *arena)
{
    /* another entry with the same key stays too, but gets the part's messages
     */
    if (finding->code == LQ_BINDING_OF_GONE_ENTRY &&
        lq_plan_has_key(part, finding->binding)) {
        return false;
    }
    return (lq_finding_mender(finding) == LILYQ_MENDS_PRUNE ||
            lq_finding_is_stray(finding)) &&
           !lq_only_deletes(part->only, part, &(struct lq_map){0}, finding,
                            arena);
}

/* `names` has a set for each enum lq_resource. */
static bool is_in_part(const struct lq_topology *part,
                       const struct lq_map *names,
                       const struct lq_finding *finding)
{
    enum lq_resource resource = finding->resource;

    if (finding->retired) {
        return lq_map_get(&names[LQ_QUEUE], finding->retired);
    }
    /* lilyq's own policies are compared only for the chosen entries */
    if (resource == LQ_POLICY && (finding->code == LQ_POLICY_UNPLANNED ||
                                  !lq_finding_is_outside_v2(finding))) {
        return part->logical_count > 0;
    }
    if (resource == LQ_BINDING) {
        resource = finding->to_exchange ? LQ_EXCHANGE : LQ_QUEUE;
    }
    return resource == LQ_VHOST ||
           lq_map_get(&names[resource],
                      lq_finding_planned_name(finding, names->arena));
}

void lq_diff_keep_part(const struct lq_topology *part, struct lq_arena *arena,
                       struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;
    const struct lq_plan_index index = lq_plan_index_of(part, arena);
    struct lq_map in_use = {.arena = arena}; /* sources of bindings that stay */

    for (size_t i = 0; i < diff->findings.count; ++i) {
        if (findings[i].binding && is_left_alone(part, &findings[i], arena)) {
            lq_map_keep(&in_use, findings[i].binding->source, part);
        }
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        struct lq_finding *const at = &findings[i];
        const bool of_chosen_entry =
            at->logical && at->logical < part->logicals + part->logical_count;

        if ((!of_chosen_entry && !is_in_part(part, index.maps, at)) ||
            is_left_alone(part, at, arena) ||
            (at->code == LQ_EXCHANGE_ORPHANED &&
             lq_map_get(&in_use, at->name))) {
            at->verdict = LQ_VERDICT_UNSAID;
        } else if (!of_chosen_entry && at->logical) {
            /* a shared exchange may be another entry's */
            at->place = lq_finding_place(at);
            at->logical = NULL;
        }
    }
    lq_diff_remove(diff, LQ_VERDICT_UNSAID, NULL, arena);
}
