#include "compare/findings/skipped.h"

#include "core/base/text.h"
#include "core/state/planned.h"

/* What a broker shows of a file that was only found in a directory. */
enum deployment { NOT_DEPLOYED, DEPLOYED, DEPLOYED_BY_OWNER };

/*
 * Such a file counts as deployed if the broker has a binding between two
 * objects that the file binds, and the plan lacks that binding. Its key may
 * differ, since the file may have been edited.
 */
static enum deployment find_deployment(const struct lq_topology *plan,
                                       const struct lq_live *live,
                                       const struct lq_topology *skipped)
{
    struct lq_arena *const arena = live->arena;
    const struct lq_owner_list *const list =
        lq_owner_list_of(live, plan->owner);
    struct lq_line_set planned = lq_line_set_new(arena);
    struct lq_map ends = {.arena = arena};
    enum deployment found = NOT_DEPLOYED;

    for (const struct lq_topology *at = skipped; at; at = at->next) {
        const bool is_here = !at->vhost || at->portable ||
                             lq_str_equal_or_null(at->vhost, live->vhost);

        for (size_t i = 0; is_here && i < at->binding_count; ++i) {
            lq_map_keep(&ends, lq_binding_ends_id(&at->bindings[i], arena), at);
        }
    }
    lq_plan_lines(plan, &planned);
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_binding *const binding =
            lq_planned_binding_of(lq_live_binding_at(live, i), arena);

        if (!binding ||
            !lq_map_get(&ends, lq_binding_ends_id(binding, arena))) {
            continue;
        }
        const char *const line = lq_binding_line(binding, arena);
        if (lq_line_set_has(&planned, line)) {
            continue;
        }
        if (list && lq_line_set_has(&list->lines, line)) {
            return DEPLOYED_BY_OWNER;
        }
        found = DEPLOYED;
    }
    return found;
}

/* The same for any skipped file; one with errors may be deployed. */
static enum deployment deployment_of(const struct lq_skipped_file *file,
                                     const struct lq_topology *plan,
                                     const struct lq_live *live)
{
    return file->is_guess && file->plan
               ? find_deployment(plan, live, file->plan)
               : DEPLOYED;
}

/*
 * Whether the owner has deployed another version of a skipped file, which now
 * declares `lines`. What the edit has taken out must stay until its successor
 * is deployed. `is_of_owner`: the caller knows that the owner has deployed it.
 */
static bool has_edits(const struct lq_topology *plan,
                      const struct lq_live *live,
                      const struct lq_topology *skipped,
                      const struct lq_line_set *lines, bool is_of_owner)
{
    const struct lq_owner_list *const list =
        lq_owner_list_of(live, plan->owner);
    struct lq_line_set planned = lq_line_set_new(live->arena);
    bool has_new = false;

    is_of_owner |= lq_str_equal_or_null(skipped->owner, plan->owner);
    lq_plan_lines(plan, &planned);
    for (size_t i = 0; list && i < lines->items.count; ++i) {
        const char *const line = lq_line_at(lines, i);

        if (!lq_line_set_has(&planned, line)) {
            is_of_owner |= lq_line_set_has(&list->lines, line);
            has_new |= !lq_other_owner(live, NULL, line);
        }
    }
    for (size_t i = 0; i < skipped->queue_count; ++i) {
        const char *const former = skipped->queues[i].renamed_from;

        is_of_owner |=
            former && lq_owner_lists(live, plan->owner, LQ_LINE_QUEUE, former);
    }
    return is_of_owner && has_new;
}

struct lq_array lq_skipped_lines(const struct lq_topology *plan,
                                 const struct lq_live *live)
{
    struct lq_array all = {.item_size = sizeof(struct lq_skipped_lines)};

    for (const struct lq_skipped_file *file = plan->skipped; file;
         file = file->next) {
        struct lq_skipped_lines item = {file, lq_line_set_new(live->arena),
                                        false};
        const enum deployment deployment = deployment_of(file, plan, live);

        if (deployment == NOT_DEPLOYED) {
            continue;
        }
        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            lq_plan_lines(at, &item.lines);
        }
        item.has_edits =
            file->plan && has_edits(plan, live, file->plan, &item.lines,
                                    deployment == DEPLOYED_BY_OWNER);
        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            lq_external_lines(at, live, &item.lines);
        }
        lq_array_add(&all, &item, live->arena);
    }
    return all;
}

const char *lq_skipped_file_with(const struct lq_topology *plan,
                                 const struct lq_live *live, const char *queue)
{
    for (const struct lq_skipped_file *file = plan->skipped; file;
         file = file->next) {
        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            for (size_t i = 0; i < at->queue_count; ++i) {
                if (lq_str_equal(at->queues[i].name, queue) &&
                    deployment_of(file, plan, live) != NOT_DEPLOYED) {
                    return file->name;
                }
            }
        }
    }
    return NULL;
}
