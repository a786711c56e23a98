#include "compare/findings/weights.h"

#include "core/base/text.h"
#include "core/state/planned.h"

static bool is_weighted(const struct lq_live *live, const char *source)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, source);

    return exchange &&
           lq_str_equal_or_null(exchange->type, "x-consistent-hash");
}

void lq_diff_mark_reweighted(const struct lq_topology *plan,
                             const struct lq_live *live, struct lq_arena *arena,
                             struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;
    /* the weighted bindings, as sets of lq_binding_ends_id() */
    struct lq_map planned = {.arena = arena};
    struct lq_map bound = {.arena = arena};

    if (diff->counts[LILYQ_MISSING] + diff->counts[LILYQ_UNEXPECTED] == 0) {
        return;
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if (is_weighted(live, plan->bindings[i].source)) {
            lq_map_keep(&planned, lq_binding_ends_id(&plan->bindings[i], arena),
                        plan);
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const struct lq_binding *const binding =
            is_weighted(live, at->source) ? lq_planned_binding_of(at, arena)
                                          : NULL;

        if (binding) {
            lq_map_keep(&bound, lq_binding_ends_id(binding, arena), live);
        }
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_binding *const binding = findings[i].binding;
        const enum lilyq_finding kind = lq_finding_kind(findings[i].code);

        if (binding && (kind == LILYQ_MISSING || kind == LILYQ_UNEXPECTED) &&
            is_weighted(live, binding->source)) {
            findings[i].reweights =
                lq_map_get(kind == LILYQ_MISSING ? &bound : &planned,
                           lq_binding_ends_id(binding, arena)) != NULL;
        }
    }
}
