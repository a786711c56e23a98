#include "compare/findings/compare.h"

#include "compare/findings/defined.h"
#include "compare/findings/retirement.h"
#include "compare/findings/unfinished.h"
#include "compare/findings/weights.h"
#include "core/model/names.h"

/* The place of a finding's logical queue; then the rest, then policies. */
static size_t group_of(const struct lq_topology *plan,
                       const struct lq_finding *finding)
{
    return finding->logical
               ? (size_t)(finding->logical - plan->logicals)
               : plan->logical_count + (finding->resource == LQ_POLICY);
}

static bool is_ordered(const struct lq_topology *plan,
                       const struct lq_diff *diff)
{
    for (size_t i = 1; i < diff->findings.count; ++i) {
        if (group_of(plan, lq_diff_at(diff, i - 1)) >
            group_of(plan, lq_diff_at(diff, i))) {
            return false;
        }
    }
    return true;
}

enum lq_status lq_diff_order(const struct lq_topology *plan,
                             struct lq_arena *arena, struct lq_diff *diff)
{
    /* each ordering takes memory for a copy of all findings */
    if (is_ordered(plan, diff)) {
        return lq_arena_status(arena, LQ_OK);
    }
    const size_t count = diff->findings.count;
    const size_t groups = plan->logical_count + 2;
    size_t *const next = lq_alloc_array(arena, groups, sizeof(*next));
    struct lq_finding *const ordered =
        lq_alloc_array(arena, count, sizeof(*ordered));
    size_t start = 0;

    if (!next || !ordered) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        ++next[group_of(plan, lq_diff_at(diff, i))];
    }
    for (size_t i = 0; i < groups; ++i) {
        const size_t size = next[i];

        next[i] = start;
        start += size;
    }
    for (size_t i = 0; i < count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        ordered[next[group_of(plan, finding)]++] = *finding;
    }
    diff->findings.items = ordered;
    diff->findings.capacity = count;
    return LQ_OK;
}

/* How many exchanges there are but for those that every virtual host has. */
static size_t count_exchanges(const struct lq_live *live)
{
    size_t count = 0;

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        count += *lq_live_exchange_at(live, i)->name &&
                 !lq_name_is_reserved(lq_live_exchange_at(live, i)->name);
    }
    return count;
}

static size_t count_planned_exchanges(const struct lq_topology *plan)
{
    size_t count = 0;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        count += !lq_name_is_reserved(plan->exchanges[i].name);
    }
    return count;
}

/* Whether all that is planned is there, and nothing else. */
static bool is_all_planned(const struct lq_topology *plan,
                           const struct lq_live *live,
                           const struct lq_diff *diff)
{
    return diff->counts[LILYQ_MISSING] == 0 &&
           diff->counts[LILYQ_UNVERIFIED] == 0 &&
           live->queues.count == plan->queue_count &&
           live->bindings.count == plan->binding_count &&
           count_exchanges(live) == count_planned_exchanges(plan);
}

/* A renamed queue differs in its name for as long as the old queue exists. */
static void add_former_names(const struct lq_topology *plan,
                             const struct lq_live *live, struct lq_arena *arena,
                             struct lq_diff *diff)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->renamed_from && lq_live_queue(live, queue->renamed_from)) {
            lq_differ_add_field(
                &(struct lq_differ){live, arena, diff, lq_about_queue(queue)},
                LQ_QUEUE_PROPERTY_DIFFERENT, "name", lq_text_value(queue->name),
                lq_text_value(queue->renamed_from));
        }
    }
}

enum lq_status lq_diff_complete(const struct lq_topology *plan,
                                const struct lq_live *live,
                                const struct lq_own_policies *own,
                                struct lq_arena *arena, struct lq_diff *diff)
{
    const bool exact = is_all_planned(plan, live, diff);
    const struct lq_finding unseen = {
        .code = LQ_EXTRAS_NOT_SEEN, .resource = LQ_VHOST, .name = live->vhost};
    enum lq_status status = LQ_OK;

    if (lq_has_v2_part(plan)) {
        status = exact ? LQ_OK : lq_diff_unexpected(plan, live, arena, diff);
    } else if (!lq_live_has(live, LQ_LIVE_HAS_BINDINGS)) {
        lq_diff_add(diff, &unseen, arena); /* the checks of v2 add it too */
    }
    if (status == LQ_OK) {
        status = lq_diff_shadowed(plan, live, arena, diff);
    }
    if (status == LQ_OK && own && lq_has_v2_part(plan)) {
        lq_diff_own_policies(own, live, arena, diff);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (plan->policy_count > 0 && lq_live_has(live, LQ_LIVE_HAS_POLICIES)) {
        lq_diff_defined_policies(plan, live, arena, diff);
    }
    if (plan->entries) {
        lq_diff_undefined(plan, live, exact, arena, diff);
        lq_diff_mark_reweighted(plan, live, arena, diff);
        lq_diff_default_type(plan, live, arena, diff);
        lq_diff_untyped_queues(plan, live, arena, diff);
    }
    lq_diff_ended_retirements(plan, live, arena, diff);
    lq_diff_unfinished(plan, live, arena, diff);
    add_former_names(plan, live, arena, diff);
    lq_diff_notes(plan, live, arena, diff);
    return lq_diff_order(plan, arena, diff);
}

enum lq_status lq_diff_all(const struct lq_topology *plan,
                           const struct lq_live *live,
                           const struct lq_own_policies *own,
                           struct lq_arena *arena, struct lq_diff *out)
{
    enum lq_status status = lq_diff(plan, live, arena, out);

    return status == LQ_OK ? lq_diff_complete(plan, live, own, arena, out)
                           : status;
}
