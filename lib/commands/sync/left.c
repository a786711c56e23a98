/* What a run leaves behind. */
#include "commands/sync/run.h"

#include "change/prune/retire.h"
#include "change/prune/unwanted.h"
#include "commands/diff/retired.h"
#include "commands/diff/successors.h"
#include "compare/findings/chosen.h"
#include "compare/findings/forgotten.h"
#include "compare/findings/listed.h"
#include "compare/findings/unplanned.h"
#include "core/base/text.h"
#include "core/model/removal.h"

struct lq_steps lq_part_first_steps(const struct lq_run_part *part)
{
    struct lq_steps first = part->steps;

    first.items.count = 0;
    while (!part->migration && first.items.count < part->steps.items.count &&
           lq_step_at(&first, first.items.count)->policy) {
        ++first.items.count;
    }
    return first;
}

void lq_run_list_steps(struct lq_steps_run *run, const struct lq_run_part *part)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_steps *const all = &run->plan.steps;
    const struct lq_steps earlier = *all;
    const struct lq_steps first = lq_part_first_steps(part);

    if (first.items.count > 0) {
        lq_array_init(&all->items, sizeof(struct lq_step));
        lq_steps_add_all(all, &first, arena);
        lq_steps_add_all(all, &earlier, arena);
    }
    lq_steps_add_all(all, &part->binds, arena);
    for (size_t i = first.items.count; i < part->steps.items.count; ++i) {
        lq_steps_add(all, lq_step_at(&part->steps, i), arena);
    }
}

/* Lists what differs in a vhost once all steps are taken. */
static void list_differences(struct lq_steps_run *run,
                             const struct lq_vhost *vhost)
{
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_live *const reading = lq_run_reading(run, vhost);
    const struct lq_prediction *const prediction =
        lq_run_prediction(run, vhost->name);
    struct lq_live after = prediction ? prediction->after : *reading;
    /* an object that the owner's list lacks has never been in the files */
    const unsigned unsaid =
        lq_owner_list_of(&after, vhost->all->owner) ? LQ_IS_UNDEFINED : 0U;
    struct lq_diff diff;

    /* the reading of a part does not ask for it */
    after.default_queue_type = reading->default_queue_type;
    if (lq_diff_all(lq_whole(vhost->plan), &after, NULL, arena, &diff) !=
            LQ_OK ||
        lq_diff_listed(lq_whole(vhost->plan), &after, NULL, &diff) != LQ_OK) {
        return;
    }
    lq_judge_unplanned(
        &(struct lq_unplanned_case){.plan = lq_whole(vhost->plan),
                                    .live = &after,
                                    .accepting = run->prune->accepting},
        &diff);
    if (vhost->plan->whole) {
        lq_diff_keep_part(vhost->plan, arena, &diff);
    }
    for (size_t i = 0; i < diff.findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(&diff, i);
        const char *const detail = lq_finding_detail(at, arena);

        /* the queue or exchange of a neighbour stands for its bindings */
        if (lq_finding_kind(at->code) < LILYQ_UNVERIFIED &&
            at->resource != LQ_VHOST && at->code != LQ_BINDING_UNDEFINED &&
            at->code != LQ_BINDING_OF_GONE_ENTRY && !(at->evidence & unsaid)) {
            const struct lq_step step = lq_deletion_of(at, vhost->name);

            lq_changes_keep(&run->plan.changes, &step,
                            lq_format(arena, "leave %s%s%s",
                                      lq_finding_subject(at, arena),
                                      *detail ? ": " : "", detail));
        }
    }
}

/* Whether a step may give a queue a binding, by itself or with a new queue. */
static bool may_bind(const struct lq_steps *steps)
{
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        if (step->kind == LQ_STEP_BIND || step->queue) {
            return true;
        }
    }
    return false;
}

/* Refuses the renames and the moves of keys that a run would leave half done.
 */
static void check_successors(struct lq_steps_run *run)
{
    if (!run->migrate || !(run->refused || may_bind(&run->plan.steps))) {
        return;
    }
    /* '--force-owner' confirms that the files continue no listed queue */
    struct lq_owner_job unforced = run->owner;
    struct lq_diags unheard;

    unforced.forces = false;
    lq_diags_init(&unheard, run->diags->arena);
    const bool starts_anew =
        run->owner.forces && lq_owner_refuses_files(&unforced, NULL, &unheard);

    for (const struct lq_vhost *at = &run->wanted.first; at; at = at->next) {
        const struct lq_run_part *const deletions =
            lq_run_part_in(run, at->name, false);
        const struct lq_successor_case about = {
            .wanted = &run->wanted,
            .vhost = at,
            .live = run->apply ? lq_run_reading(run, at)
                               : &lq_part_at(run, 0)->before,
            .owns_vhost = run->prune && run->prune->owns_vhost,
            .renames = &run->migrate->renames,
            .prune =
                deletions && !starts_anew ? &deletions->about : run->prune};

        run->diags->vhost = at->name;
        run->refused |= lq_refuse_successors(&about, run->diags);
    }
    run->diags->vhost = NULL;
}

/* Adds the names by which `forget` would have prevented a deletion. */
static void add_deleted_names(const struct lq_run_part *part,
                              const struct lq_step *step,
                              struct lq_arena *arena, struct lq_array *out)
{
    const struct lq_record *const record = step->record;

    if (record && record->kind == LQ_RECORD_OPERATOR_POLICY) {
        lq_array_add(
            out,
            &(struct lq_deleted_name){
                lq_json_get_text(record->fields, "name", ""), record->vhost},
            arena);
    }
    /* of a queue that is retired, only the bindings are deleted */
    if (record || (step->binding && step->binding->to_exchange)) {
        return;
    }
    const char *const names[] = {step->name, lq_name_entry(step->name, arena)};
    for (size_t i = 0; i < LQ_COUNT_OF(names); ++i) {
        if (!lq_queue_named(part->vhost.all, names[i])) {
            lq_array_add(
                out, &(struct lq_deleted_name){names[i], part->before.vhost},
                arena);
        }
    }
}

/* If the run deletes anything, a mistyped name in `forget` may be the cause. */
static void check_forgotten(struct lq_steps_run *run)
{
    const struct lq_topology *const plan = run->wanted.first.all;
    struct lq_arena *const arena = run->diags->arena;
    struct lq_array readings = {.item_size = sizeof(const struct lq_live *)};
    struct lq_array deleted = {.item_size = sizeof(struct lq_deleted_name)};
    bool deletes = false;

    for (size_t i = 0; lq_has_removals(plan) && i < run->parts.count; ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);

        if (part->about.plan) {
            lq_array_add(&readings, &part->about.present, arena);
        }
        for (size_t k = 0; k < part->steps.items.count; ++k) {
            const struct lq_step *const step = lq_step_at(&part->steps, k);

            if (step->prunes && lq_step_deletes(step->kind)) {
                add_deleted_names(part, step, arena, &deleted);
                deletes = true;
            }
        }
    }
    if (deletes && readings.count > 0) {
        run->refused |=
            !lq_check_forgotten(plan, &readings, &deleted, run->diags);
    }
}

/* Retired queues that somebody must empty share one item of the review. */
static struct lq_review_brief retired_brief(const struct lq_run_part *part,
                                            const struct lq_step *step,
                                            const char *hint)
{
    struct lq_arena *const arena = part->about.live->arena;
    const struct lq_live_queue *const queue =
        lq_live_queue(part->about.live, step->name);

    if (step->role == LQ_ROLE_RETRY || lq_live_is_stream(queue)) {
        return (struct lq_review_brief){LQ_HARM_OTHER, "", "", .object = hint};
    }
    return (struct lq_review_brief){
        LQ_HARM_OTHER, "the run keeps ",
        ": see 'lilyq dlq export' and 'lilyq dlq discard'",
        .object = lq_format(arena, "%s in retired queue '%s'",
                            lq_counted(arena, step->messages, "message"),
                            lq_shown(arena, step->name))};
}

/* Whether an earlier run has retired the queue of a step, or of its binding. */
static bool is_of_retired(const struct lq_run_part *part,
                          const struct lq_step *step)
{
    return (step->kind == LQ_STEP_DELETE_QUEUE ||
            (step->binding && !step->binding->to_exchange)) &&
           lq_was_retired(&part->about, step->name);
}

/*
 * Whether the line of a queue that an earlier run has retired stands for an
 * object too: its route, an empty queue on that route, or their exchange.
 */
static bool is_implied(const struct lq_run_part *part,
                       const struct lq_step *step)
{
    const struct lq_live *const live = part->about.live;
    size_t bindings = 0;

    if (step->kind != LQ_STEP_DELETE_EXCHANGE) {
        return is_of_retired(part, step) && step->messages == 0 &&
               !step->is_retired;
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal(at->source, step->name)) {
            if (!lq_was_retired(&part->about, at->destination)) {
                return false;
            }
            ++bindings;
        }
    }
    return bindings > 0;
}

/*
 * Lists what stays for a retired queue or another owner. Only the run that
 * retires a queue explains it; later runs give it one line.
 */
static void list_retained(struct lq_steps_run *run,
                          const struct lq_run_part *part)
{
    struct lq_arena *const arena = run->diags->arena;
    bool shows_retired = false; /* some line stands for the implied ones */

    for (size_t i = 0; i < part->retained.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&part->retained, i);

        shows_retired |= is_of_retired(part, step) && !is_implied(part, step);
    }
    run->plan.implied.arena = arena;
    for (size_t i = 0; i < part->retained.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&part->retained, i);
        const char *const hint = step->kind == LQ_STEP_DELETE_QUEUE
                                     ? lq_retired_hint(part->about.live, step)
                                     : NULL;
        const bool is_known = is_of_retired(part, step);
        struct lq_change *const change = lq_changes_keep(
            &run->plan.changes, step,
            lq_format(
                arena, "do not %s: %s%s", lq_step_text(step, arena),
                lq_shown(arena, step->why),
                is_known && step->messages > 0
                    ? lq_format(arena, ", and keeps %s",
                                lq_counted(arena, step->messages, "message"))
                    : ""));

        if (change) {
            change->retained = step;
        }
        if (shows_retired && is_implied(part, step)) {
            lq_map_keep(&run->plan.implied, lq_step_id(step, arena), step);
        }
        if (hint) {
            const char *const text = lq_text_in_vhost(hint, step->vhost, arena);

            lq_array_add(&run->plan.risks,
                         &(struct lq_risk){"queue-retired", text,
                                           retired_brief(part, step, hint),
                                           step->vhost},
                         arena);
            /* the route of a retry queue still brings messages */
            if (is_known && step->role != LQ_ROLE_RETRY) {
                lq_map_keep(&run->plan.implied, text, step);
            }
        }
    }
}

/* Lists the former buckets that wait for the next sync, and their routes. */
static void list_postponed(struct lq_steps_run *run,
                           const struct lq_steps *postponed)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < postponed->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(postponed, i);
        struct lq_change *const change = lq_changes_keep(
            &run->plan.changes, step,
            lq_format(arena, "do not %s", lq_step_text(step, arena)));

        if (change) {
            change->retained = step;
        }
    }
}

/* Says which retired queues among `staying` lose their messages, and when. */
static void list_lapses(struct lq_steps_run *run,
                        const struct lq_steps *staying)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < staying->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(staying, i);

        if (step->lapse) {
            const struct lq_review_brief brief = {
                LQ_HARM_LOSS, "the messages of ",
                lq_format(arena, " are lost %s", lq_shown(arena, step->lapse)),
                .object = lq_format(arena, "retired queue '%s'",
                                    lq_shown(arena, step->name))};

            lq_array_add(&run->plan.risks,
                         &(struct lq_risk){
                             "retired-messages-expire",
                             lq_format(arena, "%s%s%s", brief.before,
                                       lq_text_in_vhost(brief.object,
                                                        step->vhost, arena),
                                       brief.after),
                             brief, step->vhost},
                         arena);
        }
    }
}

/* Lists the records that have left the files, but that something needs. */
static void list_needed_records(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < run->drift->records.count; ++i) {
        const struct lq_record_finding *const at =
            lq_array_at(&run->drift->records, i);

        if (at->is_needed) {
            const struct lq_step step = {.kind = LQ_STEP_DELETE_RECORD,
                                         .name =
                                             lq_record_label(at->record, arena),
                                         .record = at->record};

            lq_changes_keep(&run->plan.changes, &step,
                            lq_format(arena, "leave %s", at->text));
            ++run->plan.staying_count;
        }
    }
}

/* Lists what may have left the files, but stays since a file is skipped. */
static void list_skipped(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < run->drift->diff.findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(&run->drift->diff, i);

        if (at->code == LQ_OBJECT_SKIPPED && at->is_listed) {
            const struct lq_step step = lq_deletion_of(at, at->vhost);

            lq_changes_keep(&run->plan.changes, &step,
                            lq_format(arena, "leave %s: %s",
                                      lq_finding_subject(at, arena),
                                      at->reason));
            ++run->plan.staying_count;
        }
    }
}

void lq_run_list_left(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;

    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_steps *const kept = &lq_part_at(run, i)->kept;

        list_lapses(run, kept);
        list_lapses(run, &lq_part_at(run, i)->retained);
        list_retained(run, lq_part_at(run, i));
        list_postponed(run, &lq_part_at(run, i)->postponed);
        run->plan.staying_count += lq_part_at(run, i)->retained.items.count +
                                   (run->wanted.owner ? kept->items.count : 0);
        for (size_t k = 0; k < kept->items.count; ++k) {
            const struct lq_step *const step = lq_step_at(kept, k);

            lq_changes_keep(
                &run->plan.changes, step,
                lq_format(arena, "do not %s", lq_step_text(step, arena)));
        }
    }
    check_forgotten(run);
    check_successors(run);
    if (!run->apply) {
        return;
    }
    list_needed_records(run);
    list_skipped(run);
    if (run->refused || run->plan.steps.items.count +
                                lq_diff_drift(&run->drift->diff) +
                                run->drift->neighbours.findings.count ==
                            0) {
        return;
    }
    const struct lq_array pairs =
        lq_survey_pairs(&run->survey, &run->wanted, NULL);
    for (size_t i = 0; i < pairs.count; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);

        if (!pair->now.name || !lq_topology_is_empty(pair->now.plan)) {
            list_differences(run, &pair->now);
        }
    }
}

size_t lq_run_list_retiring(const struct lq_steps_run *run,
                            struct lq_array *commands)
{
    size_t count = 0;

    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);
        const struct lq_prune_case *const about = &part->about;

        for (size_t k = 0; k < part->retained.items.count; ++k) {
            const struct lq_step *const step = lq_step_at(&part->retained, k);

            if (step->kind == LQ_STEP_DELETE_QUEUE &&
                step->role != LQ_ROLE_RETRY && !is_of_retired(part, step)) {
                lq_advise_retired(about->live, step->name, commands);
            }
        }
        /* the part has read its vhost again after its deletions */
        for (size_t k = 0; about->plan && k < about->live->queues.count; ++k) {
            const struct lq_live_queue *const queue =
                lq_live_queue_at(about->live, k);

            if (lq_is_retired(about, queue->name) &&
                !lq_queue_has_left(about->plan, about->live, queue->name)) {
                ++count;
                lq_advise_retired(about->live, queue->name, commands);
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
