#include "compare/findings/chosen.h"

#include "compare/findings/advice.h"
#include "compare/findings/defined.h"
#include "compare/findings/index.h"

/* `names` has a set for each enum lq_resource; for bindings, of sources. */
static bool is_in_part(const struct lq_topology *part,
                       const struct lq_map *names,
                       const struct lq_finding *finding)
{
    enum lq_resource resource = finding->resource;

    if (finding->retired) {
        return lq_map_get(&names[LQ_QUEUE], finding->retired);
    }
    /* lilyq's own policies are for the queues of many entries */
    if (resource == LQ_POLICY && (finding->code == LQ_POLICY_UNPLANNED ||
                                  !lq_finding_is_outside_v2(finding))) {
        return part->logical_count > 0;
    }
    if (resource == LQ_BINDING) {
        if (lq_map_get(&names[LQ_BINDING], finding->binding->source)) {
            return true;
        }
        resource = finding->to_exchange ? LQ_EXCHANGE : LQ_QUEUE;
    }
    return resource == LQ_VHOST ||
           lq_map_get(&names[resource],
                      lq_finding_planned_name(finding, names->arena));
}

void lq_diff_keep_part(const struct lq_topology *part,
                       const char *const *others, struct lq_arena *arena,
                       struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;
    struct lq_plan_index index = lq_plan_index_of(part, arena);
    struct lq_map *const names = index.maps;
    size_t kept = 0;

    lq_map_init(&names[LQ_BINDING], arena);
    for (; others && *others; ++others) {
        if (!lq_map_get(&names[LQ_EXCHANGE], *others)) {
            lq_map_keep(&names[LQ_BINDING], *others, names);
        }
        lq_map_keep(&names[LQ_EXCHANGE], *others, names);
        lq_map_keep(&names[LQ_QUEUE], *others, names);
        lq_map_keep(&names[LQ_POLICY], *others, names);
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        struct lq_finding finding = findings[i];
        const bool of_chosen_entry =
            finding.logical &&
            finding.logical < part->logicals + part->logical_count;

        if (!of_chosen_entry && !is_in_part(part, names, &finding)) {
            --diff->counts[lq_finding_kind(finding.code)];
            continue;
        }
        /* a shared exchange may be another entry's */
        if (!of_chosen_entry && finding.logical) {
            finding.place = lq_finding_place(&finding);
            finding.logical = NULL;
        }
        findings[kept++] = finding;
    }
    diff->findings.count = kept;
}
