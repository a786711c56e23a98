#include "compare/findings/skipped.h"

#include "core/base/text.h"
#include "core/state/planned.h"

/*
 * Whether the owner has deployed another version of a skipped file, which now
 * declares `lines`. What the edit has taken out must stay until its successor
 * is deployed.
 */
static bool has_edits(const struct lq_topology *plan,
                      const struct lq_live *live,
                      const struct lq_topology *skipped,
                      const struct lq_line_set *lines)
{
    const struct lq_owner_list *const list =
        lq_owner_list_of(live, plan->owner);
    struct lq_line_set planned = lq_line_set_new(live->arena);
    bool is_of_owner = lq_str_equal_or_null(skipped->owner, plan->owner);
    bool has_new = false;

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

        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            lq_plan_lines(at, &item.lines);
        }
        item.has_edits =
            file->plan && has_edits(plan, live, file->plan, &item.lines);
        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            lq_external_lines(at, live, &item.lines);
        }
        lq_array_add(&all, &item, live->arena);
    }
    return all;
}

const char *lq_skipped_file_with(const struct lq_topology *plan,
                                 const char *queue)
{
    for (const struct lq_skipped_file *file = plan->skipped; file;
         file = file->next) {
        for (const struct lq_topology *at = file->plan; at; at = at->next) {
            for (size_t i = 0; i < at->queue_count; ++i) {
                if (lq_str_equal(at->queues[i].name, queue)) {
                    return file->name;
                }
            }
        }
    }
    return NULL;
}
