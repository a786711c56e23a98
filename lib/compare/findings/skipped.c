#include "compare/findings/skipped.h"

#include "compare/findings/listed.h"
#include "core/base/text.h"
#include "core/state/owners.h"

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

static void spare_file(const struct lq_topology *plan,
                       const struct lq_live *live,
                       const struct lq_skipped_file *file, struct lq_diff *diff)
{
    struct lq_arena *const arena = live->arena;
    struct lq_line_set lines = lq_line_set_new(arena);

    for (const struct lq_topology *at = file->plan; at; at = at->next) {
        lq_plan_lines(at, &lines);
    }
    const bool is_edited =
        file->plan && has_edits(plan, live, file->plan, &lines);
    for (const struct lq_topology *at = file->plan; at; at = at->next) {
        lq_external_lines(at, live, &lines);
    }
    const char *const certain =
        lq_format(arena, "%s has it, and is not read", file->name);
    const char *const possible =
        lq_format(arena, "it may belong to %s, which is not read", file->name);
    for (size_t i = 0; i < diff->findings.count; ++i) {
        struct lq_finding *const at = lq_array_at(&diff->findings, i);

        if (lq_finding_kind(at->code) != LILYQ_UNEXPECTED ||
            at->code == LQ_QUEUE_STAND_IN) {
            continue;
        }
        if (lq_line_set_has(&lines, lq_finding_line(at, arena))) {
            lq_diff_make_note(diff, at, LQ_OBJECT_SKIPPED, certain);
            at->is_listed = false;
        } else if (!file->plan || (is_edited && at->is_listed)) {
            lq_diff_make_note(diff, at, LQ_OBJECT_SKIPPED, possible);
        }
    }
}

void lq_diff_spare_skipped(const struct lq_topology *plan,
                           const struct lq_live *live, struct lq_diff *diff)
{
    for (const struct lq_skipped_file *at = plan->skipped; at; at = at->next) {
        spare_file(plan, live, at, diff);
    }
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
