#include "prune/choose.h"

#include "base/text.h"
#include "live/planned.h"
#include "vhosts/choose.h"

static bool has_entry(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; plan && i < plan->logical_count; ++i) {
        if (lq_str_equal(plan->logicals[i].entry->name, name)) {
            return true;
        }
    }
    return false;
}

enum lq_status lq_prune_choose(const struct lq_topology *all,
                               const struct lq_earlier *against,
                               struct lq_diags *diags,
                               struct lq_prune_case *about)
{
    const struct lq_topology *const before = about->before;
    const struct lq_map policies = lq_policy_index(about->live, diags->arena);
    const struct lq_map planned = lq_topology_names(all, diags->arena);
    const struct lq_map earlier =
        before ? lq_topology_names(before, diags->arena) : planned;
    enum lq_status status = LQ_OK;

    if (before && before->entries && !all->entries) {
        return lq_error(
            diags, NULL,
            "%s has definitions, but this command needs queue entries",
            against->name);
    }
    if (before && before->vhost && !before->portable &&
        !lq_str_equal(before->vhost, about->live->vhost)) {
        return lq_error(
            diags, &(struct lq_place){.file = against->name},
            "is planned for vhost '%s', but the connection is to '%s'",
            before->vhost, about->live->vhost);
    }
    for (const char *const *name = about->only; name && *name; ++name) {
        const struct lq_logical *logical = NULL;

        if (all->entries && !lq_map_get(&planned, *name) &&
            !lq_map_get(&earlier, *name) && !lq_map_get(&policies, *name) &&
            !lq_live_queue(about->live, *name) &&
            !lq_live_exchange(about->live, *name)) {
            status =
                lq_error(diags, NULL,
                         "no queue, exchange or policy is named '%s'", *name);
        } else if (!all->entries && !has_entry(before, *name)) {
            status =
                lq_worse(status, lq_find_entry(all, *name, diags, &logical));
        }
    }
    if (status == LQ_OK && all->entries && about->only) {
        about->plan = lq_part_of(all, about->only, diags->arena);
    }
    return lq_arena_status(diags->arena, status);
}
