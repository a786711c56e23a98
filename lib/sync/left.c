/* What a run leaves behind. */
#include "sync/run.h"

#include "base/text.h"
#include "compare/chosen.h"
#include "compare/defined.h"
#include "prune/retire.h"
#include "prune/unwanted.h"
#include "steps/deployed.h"

#include <inttypes.h>

/* Lists what differs in a vhost once all steps are taken. */
static void list_differences(struct lq_steps_run *run,
                             const struct lq_vhost *vhost)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_live after = *lq_run_reading(run, vhost);
    struct lq_diff diff;

    if (lq_live_take_steps(&after, &run->plan.steps) != LQ_OK ||
        lq_diff_all(lq_whole(vhost->plan), &after, NULL, arena, &diff) !=
            LQ_OK) {
        return;
    }
    if (vhost->plan->whole) {
        lq_diff_keep_part(vhost->plan, NULL, arena, &diff);
    }
    for (size_t i = 0; i < diff.findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(&diff, i);
        const char *const detail = lq_finding_detail(at, arena);

        /* the queue or exchange of a neighbour stands for its bindings */
        if (lq_finding_kind(at->code) < LILYQ_UNVERIFIED &&
            at->resource != LQ_VHOST && at->code != LQ_BINDING_UNDEFINED &&
            at->code != LQ_BINDING_OF_GONE_ENTRY) {
            const struct lq_step step = lq_deletion_of(at, vhost->name);

            lq_changes_keep(&run->plan.changes, &step,
                            lq_format(arena, "leave %s%s%s",
                                      lq_finding_subject(at, arena),
                                      *detail ? ": " : "", detail));
        }
    }
}

/* Passes on what diff would suggest, unless the run renames or retires. */
static void warn_of_renames(const struct lq_steps_run *run)
{
    const struct lq_steps *const steps = &run->plan.steps;
    const struct lq_diff *const diff = &run->drift->diff;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);
        bool warns = at->suggests_rename && !run->prune->retire;

        for (size_t k = 0; warns && k < steps->items.count; ++k) {
            warns = !lq_step_renames(lq_step_at(steps, k)) ||
                    !lq_str_equal(lq_step_at(steps, k)->name, at->name);
        }
        if (warns) {
            lq_warning(run->diags, NULL, "%s",
                       lq_in_vhost(run->diags->arena, at->vhost, at->advice));
        }
    }
}

void lq_run_list_left(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_steps *const kept = &lq_part_at(run, i)->kept;

        for (size_t k = 0; k < kept->items.count; ++k) {
            const struct lq_step *const step = lq_step_at(kept, k);

            lq_changes_keep(
                &run->plan.changes, step,
                lq_format(arena, "do not %s", lq_step_text(step, arena)));
        }
    }
    if (!run->apply) {
        return;
    }
    warn_of_renames(run);
    for (const struct lq_vhost *at = &run->wanted.first;
         at && !run->refused &&
         run->plan.steps.items.count + lq_diff_drift(&run->drift->diff) > 0;
         at = at->next) {
        if (!at->name || !lq_topology_is_empty(at->plan)) {
            list_differences(run, at);
        }
    }
}

/* Adds the commands that export and discard the messages of a queue. */
static void advise_on_messages(const struct lq_live *live,
                               const struct lq_live_queue *queue,
                               struct lq_array *commands)
{
    enum { QUEUE_AT = 2, AGREEMENT_AT = 7 };
    struct lq_arena *const arena = live->arena;
    const char *const words[] = {"--output-file",
                                 "retired.jsonl",
                                 "--dlq",
                                 queue->name,
                                 "--vhost",
                                 live->vhost,
                                 NULL,
                                 "--expect",
                                 lq_format(arena, "%" PRIu64, queue->messages),
                                 NULL};
    const char *const *const kept = lq_clone(arena, words, sizeof(words));

    if (kept && queue->messages > 0) {
        lq_array_add(commands,
                     &(struct lilyq_command){"to export the messages",
                                             "dlq export", kept, NULL},
                     arena);
        lq_array_add(commands,
                     &(struct lilyq_command){"to discard them", "dlq discard",
                                             kept + QUEUE_AT,
                                             kept + AGREEMENT_AT},
                     arena);
    }
}

size_t lq_run_list_retiring(const struct lq_steps_run *run,
                            struct lq_array *commands)
{
    size_t count = 0;

    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_prune_case *const about = &lq_part_at(run, i)->about;

        /* the part has read its vhost again after its deletions */
        for (size_t k = 0; about->plan && k < about->live->queues.count; ++k) {
            const struct lq_live_queue *const queue =
                lq_live_queue_at(about->live, k);

            if (lq_is_retired(about, queue->name)) {
                ++count;
                advise_on_messages(about->live, queue, commands);
            }
        }
    }
    return count;
}

size_t lq_run_count_drift(const struct lq_steps_run *run)
{
    const struct lq_diff *const diff = &run->drift->diff;
    struct lq_arena *const arena = run->diags->arena;
    struct lq_map found = {.arena = arena};
    size_t count = lq_diff_drift(diff);

    /* only the earlier file tells that what has stayed is no neighbour's */
    if (!run->plan.against) {
        return count;
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);

        if (lq_finding_kind(at->code) == LILYQ_UNEXPECTED) {
            const struct lq_step step = lq_deletion_of(at, at->vhost);

            lq_map_keep(&found, lq_step_id(&step, arena), at);
        }
    }
    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_steps *const kept = &lq_part_at(run, i)->kept;

        for (size_t k = 0; k < kept->items.count; ++k) {
            count +=
                !lq_map_get(&found, lq_step_id(lq_step_at(kept, k), arena));
        }
    }
    return count;
}
