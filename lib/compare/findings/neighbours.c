#include "compare/findings/neighbours.h"

#include "compare/findings/compare.h"
#include "compare/findings/defined.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "core/model/names.h"

/* Whether a binding leads to an unplanned entry, or to its temporary queue. */
static bool binds_other_entry(const struct lq_finding *finding)
{
    size_t length = 0;

    return finding->code == LQ_BINDING_OF_GONE_ENTRY ||
           (lq_finding_is_foreign(finding) &&
            lq_name_ends(finding->name, LQ_TEMPORARY_SUFFIX, &length));
}

/* Decides whether such a binding concerns the plan; notes its exchange. */
static void classify_binding(const struct lq_own *own,
                             struct lq_finding *finding, struct lq_map *sources)
{
    const struct lq_binding *const binding = finding->binding;
    const struct lq_binding *const planned =
        lq_own_binding_of(own, binding->source, binding->routing_key);

    if (planned) {
        finding->code = lq_shared_code(planned->role);
        finding->role = planned->role;
        finding->logical = planned->logical;
    } else {
        finding->code = LQ_BINDING_OF_GONE_ENTRY;
        lq_map_keep(sources, binding->source, finding);
    }
}

static bool is_neighbours(const struct lq_finding *finding,
                          const struct lq_map *sources)
{
    if (finding->is_listed) {
        return false;
    }
    if (finding->code == LQ_EXCHANGE_ORPHANED) {
        return lq_finding_is_of_gone(finding) ||
               lq_map_get(sources, finding->name);
    }
    return finding->code == LQ_QUEUE_OF_GONE_ENTRY ||
           finding->code == LQ_BINDING_OF_GONE_ENTRY ||
           finding->serves_others || lq_finding_is_undefined(finding);
}

enum lq_status lq_diff_split_neighbours(const struct lq_topology *plan,
                                        struct lq_diff *diff,
                                        struct lq_arena *arena,
                                        struct lq_diff *out)
{
    struct lq_finding *const findings = diff->findings.items;
    struct lq_map sources;
    struct lq_own own;
    size_t kept = 0;

    *out = (struct lq_diff){.counts = {0}};
    if (diff->counts[LILYQ_UNEXPECTED] == 0) {
        return LQ_OK;
    }
    if (lq_own_init(&own, plan, arena) != LQ_OK) {
        return LQ_NOMEM;
    }
    lq_map_init(&sources, arena);
    for (size_t i = 0; i < diff->findings.count; ++i) {
        if (binds_other_entry(&findings[i])) {
            classify_binding(&own, &findings[i], &sources);
        }
        if (findings[i].source_unplanned) {
            findings[i].advice =
                lq_format(arena,
                          "an application or another team may need the "
                          "binding, so sync keeps it: add it to the "
                          "file, give its queue 'foreign_bindings', or delete "
                          "it with 'lilyq sync --owns-vhost --only %s'",
                          lq_shell_quoted(arena, findings[i].name));
        }
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        if (is_neighbours(&findings[i], &sources)) {
            lq_diff_add(out, &findings[i], arena);
            --diff->counts[LILYQ_UNEXPECTED];
        } else {
            findings[kept++] = findings[i];
        }
    }
    diff->findings.count = kept;
    return lq_diff_order(plan, arena, diff);
}
