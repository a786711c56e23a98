#include "change/migrate/outcome.h"

#include "compare/findings/compare.h"
#include "core/base/buffer.h"
#include "core/base/text.h"

static enum lq_replacement_outcome
outcome_of(const struct lq_replaced *item, const struct lq_execution *execution)
{
    const struct lq_handover *const handover = lq_switched_by(item);
    const enum lq_deleted deleted =
        lq_execution_deleted(execution, item->planned[LQ_ORIGINAL]->name);

    if (item->renames) {
        return LQ_NOT_ATTEMPTED;
    }
    if (deleted == LQ_MAYBE_DELETED) {
        return LQ_MAYBE_REPLACED;
    }
    if (handover && handover->state == LQ_SWITCH_BACK_FAILED) {
        return LQ_MAYBE_REPLACED;
    }
    if (deleted == LQ_NOT_DELETED) {
        return item->why ? LQ_STILL_FORMER : LQ_FOUND_AS_PLANNED;
    }
    /* the way back of a switch deletes the new queue */
    return handover && handover->state == LQ_SWITCH_GAVE_UP ? LQ_STILL_FORMER
                                                            : LQ_NOW_REPLACED;
}

void lq_outcomes_note(const struct lq_migrate_job *job,
                      const struct lq_execution *execution)
{
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        item->outcome = outcome_of(item, execution);
    }
    for (size_t i = 0; i < job->exchanges.items.count; ++i) {
        struct lq_exchange_change *const change =
            lq_array_pointer(&job->exchanges.items, i);

        change->outcome = change->why ? LQ_STILL_FORMER : LQ_FOUND_AS_PLANNED;
    }
    /* the steps of exchanges come first, and are taken in order */
    for (size_t i = 0; i <= execution->done && i < job->steps->items.count;
         ++i) {
        const struct lq_step *const step = lq_step_at(job->steps, i);

        if (step->change && step->kind == LQ_STEP_DELETE_EXCHANGE &&
            lq_str_equal(step->name, step->change->planned->name)) {
            step->change->outcome =
                i < execution->done ? LQ_NOW_REPLACED : LQ_MAYBE_REPLACED;
        }
    }
}

/* Corrects the outcome of the only object of a plan. */
static void correct(enum lq_replacement_outcome *outcome,
                    const struct lq_topology *alone, const struct lq_live *live)
{
    struct lq_diff diff;

    if (*outcome == LQ_NOT_ATTEMPTED) {
        return;
    }
    if (*outcome != LQ_FOUND_AS_PLANNED) {
        *outcome = LQ_NOW_REPLACED;
    }
    lq_arena_note(live->arena, lq_diff(alone, live, live->arena, &diff));
    for (size_t i = 0; i < diff.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&diff, i);

        if (finding->field &&
            lq_finding_kind(finding->code) == LILYQ_DIFFERENT) {
            *outcome = LQ_STILL_FORMER;
        }
    }
}

void lq_outcomes_correct(const struct lq_migration *migration,
                         const struct lq_exchange_changes *exchanges,
                         const struct lq_live *live)
{
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        struct lq_replaced *const item =
            lq_array_pointer(&migration->replaced, i);
        const struct lq_topology alone = {.queues = item->planned[LQ_ORIGINAL],
                                          .queue_count = 1};

        correct(&item->outcome, &alone, live);
    }
    for (size_t i = 0; i < exchanges->items.count; ++i) {
        struct lq_exchange_change *const change =
            lq_array_pointer(&exchanges->items, i);
        const struct lq_topology alone = {.exchanges = change->planned,
                                          .exchange_count = 1};

        correct(&change->outcome, &alone, live);
    }
}

/* The objects of a migration, by their outcomes. */
struct outcomes {
    struct lq_buffer replaced; /* "queue 'a', exchange 'b'" */
    struct lq_few former;
    bool has_new;           /* this run has replaced one, or may have */
    bool is_unsure;         /* one is LQ_MAYBE_REPLACED */
    bool replaced_declared; /* consumers may declare one of `replaced` */
    bool former_declared;   /* the same for `former` */
};

static void add(struct outcomes *all, enum lq_replacement_outcome outcome,
                const char *noun, const char *name,
                const struct lq_logical *logical)
{
    const char *const label =
        lq_format(all->replaced.arena, "%s '%s'", noun, name);

    if (outcome == LQ_STILL_FORMER) {
        lq_few_add(&all->former, label);
        all->former_declared |= lq_consumers_may_declare(logical);
    } else if (outcome != LQ_NOT_ATTEMPTED) {
        lq_buffer_add(&all->replaced, all->replaced.length > 0 ? ", " : "");
        lq_buffer_add(&all->replaced, label);
        all->has_new |= outcome != LQ_FOUND_AS_PLANNED;
        all->is_unsure |= outcome == LQ_MAYBE_REPLACED;
        all->replaced_declared |= lq_consumers_may_declare(logical);
    }
}

/*
 * Adds the queues that an earlier run has replaced, where the broker shows it:
 * all queues of an entry have one type, unless its change is unfinished.
 */
static void add_earlier(struct outcomes *all, const struct lq_migrate_job *job)
{
    const struct lq_topology *const plan = job->vhost->plan;
    struct lq_map groups = {.arena = all->replaced.arena}; /* a set */

    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);
        const struct lq_queue *const queue = item->planned[LQ_ORIGINAL];

        if (item->outcome == LQ_STILL_FORMER &&
            item->former.quorum != lq_queue_is_quorum(queue)) {
            lq_map_keep(&groups, queue->group, item);
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        /* a bucket of the new type may just be one with a new delay */
        if (lq_map_get(&groups, queue->group) && queue->role != LQ_ROLE_RETRY &&
            !lq_map_get(&job->migration.replaced_index, queue->name) &&
            lq_live_queue(&job->session->live, queue->name)) {
            add(all, LQ_FOUND_AS_PLANNED, "queue", queue->name, queue->logical);
        }
    }
}

void lq_outcomes_report(const struct lq_migrate_job *job,
                        struct lq_diags *diags)
{
    struct outcomes all = {.replaced.arena = diags->arena};

    for (size_t i = 0; i < job->exchanges.items.count; ++i) {
        const struct lq_exchange_change *const change =
            lq_array_pointer(&job->exchanges.items, i);

        add(&all, change->outcome, "exchange", change->planned->name,
            change->planned->logical);
    }
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);
        const struct lq_queue *const queue = item->planned[LQ_ORIGINAL];

        add(&all, item->outcome, "queue", queue->name, queue->logical);
    }
    if (all.former.count > 0) {
        add_earlier(&all, job);
    }
    if (all.replaced.length == 0 || (!all.has_new && all.former.count == 0)) {
        return;
    }
    lq_warning(diags, NULL, "what %s replaced: %s",
               all.is_unsure ? "is or may be" : "stays",
               lq_buffer_text(&all.replaced));
    if (all.former.count > 0) {
        lq_warning(diags, NULL, "what is not replaced yet: %s",
                   lq_few_text(&all.former, diags->arena));
    }
    if (all.replaced_declared && all.former_declared) {
        lq_warning(diags, NULL,
                   "neither file fits all of these, so consumers that declare "
                   "them cannot start (406) until you finish the change with "
                   "the same command, or revert it with the former file");
    } else if (all.replaced_declared) {
        lq_warning(diags, NULL,
                   "consumers that declare the former arguments cannot start "
                   "(406): start their new release, or revert the change with "
                   "the former file");
    }
}
