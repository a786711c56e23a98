#include "compare/findings/external.h"

#include "compare/findings/answer.h"
#include "core/base/text.h"
#include "core/state/owners.h"

/* Whether an entry is external, and the files do not say who deploys it. */
static bool is_undecided(const struct lq_logical *logical)
{
    return logical && lq_owner(logical) == LQ_EXTERNAL &&
           logical->entry->deployment.is_undecided;
}

/* A further argument is the choice of whoever has declared the queue. */
static bool is_undeployed(const struct lq_finding *finding)
{
    const enum lilyq_finding kind = lq_finding_kind(finding->code);

    return is_undecided(finding->logical) &&
           finding->code != LQ_QUEUE_ARGUMENT_EXTRA &&
           (kind == LILYQ_MISSING || kind == LILYQ_DIFFERENT);
}

static const char *describe(const struct lq_finding *finding,
                            struct lq_arena *arena)
{
    static const char *const nouns[] = {[LQ_EXCHANGE] = "exchange",
                                        [LQ_QUEUE] = "queue",
                                        [LQ_BINDING] = "the binding of queue"};

    if (lq_finding_kind(finding->code) == LILYQ_MISSING) {
        return lq_format(arena, "%s '%s' is missing", nouns[finding->resource],
                         finding->name);
    }
    return lq_format(arena, "queue '%s' differs (%s)", finding->name,
                     lq_finding_difference(finding, arena));
}

bool lq_warn_external(const struct lq_diff *found, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lq_finding *first = NULL;
    struct lq_map seen = {.arena = arena};
    struct lq_few names = {0};

    for (size_t i = 0; i < found->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(found, i);

        if (is_undeployed(at) &&
            lq_map_keep(&seen, at->logical->entry->name, at) == at) {
            first = first ? first : at;
            lq_few_add(&names,
                       lq_format(arena, "'%s'", at->logical->entry->name));
        }
    }
    if (!first) {
        return false;
    }
    const struct lq_entry *const entry = first->logical->entry;

    lq_warning(diags, &entry->place,
               "%s, but lilyq does not deploy the external %s %s: set "
               "'manage_external = yes' in %s, or 'no' if others deploy %s",
               describe(first, arena), seen.count > 1 ? "entries" : "entry",
               lq_few_text(&names, arena), lq_broker_section(entry, arena),
               lq_it_or_them(seen.count));
    return true;
}

/* Warns if the owner still lists an entry that is now external. */
static void warn_if_listed(const struct lq_topology *plan,
                           const struct lq_live *live, struct lq_diags *diags)
{
    for (size_t i = 0; plan->owner && i < plan->logical_count; ++i) {
        const struct lq_entry *const entry = plan->logicals[i].entry;

        if (is_undecided(&plan->logicals[i]) &&
            lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, entry->name)) {
            lq_warning(diags, &entry->place,
                       "owner '%s' has deployed the entry '%s', which is now "
                       "external: to go on deploying it, set "
                       "'manage_external = yes' in %s",
                       plan->owner, entry->name,
                       lq_broker_section(entry, diags->arena));
            return;
        }
    }
}

void lq_warn_external_drift(const struct lq_topology *plan,
                            const struct lq_live *live, struct lq_diags *diags)
{
    struct lq_array queues = {.item_size = sizeof(struct lq_queue)};
    struct lq_topology compared = *plan;
    struct lq_diff found;

    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (is_undecided(plan->queues[i].logical)) {
            struct lq_queue queue = plan->queues[i];

            queue.ownership = LQ_FRAMEWORK_MANAGED;
            lq_array_add(&queues, &queue, diags->arena);
        }
    }
    compared.queues = queues.items;
    compared.queue_count = queues.count;
    if (queues.count > 0 &&
        lq_diff(&compared, live, diags->arena, &found) == LQ_OK &&
        !lq_warn_external(&found, diags)) {
        warn_if_listed(plan, live, diags);
    }
}
