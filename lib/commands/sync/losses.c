/* Gives the check for loss the states that the steps of a run pass through. */
#include "commands/sync/run.h"

#include "change/apply/policy_guard.h"
#include "change/loss/neighbour_limits.h"
#include "change/prune/retire.h"
#include "change/steps/deployed.h"
#include "core/base/text.h"

/* In the order of a run. Each lasts long enough for its state to do harm. */
enum step_phase {
    PHASE_DECLARE,
    PHASE_REPLACE,
    PHASE_OPERATOR_POLICIES,
    PHASE_MOVED_KEYS,
    PHASE_DELETE_POLICIES,
    PHASE_DELETE
};

/* One vhost while it is checked. */
struct vhost_check {
    struct lq_steps_run *run;
    const char *vhost; /* as in a step */
    struct lq_steps steps;
    struct lq_run_part *migration; /* that these steps have; or NULL */
    struct lq_vhost_change change;
    size_t ordered; /* the last state before an operator policy of apply */
};

static enum step_phase phase_of(const struct lq_step *step)
{
    if (step->record) {
        return PHASE_OPERATOR_POLICIES;
    }
    if (step->prunes) {
        return step->kind == LQ_STEP_DELETE_POLICY ? PHASE_DELETE_POLICIES
                                                   : PHASE_DELETE;
    }
    if (step->takes_key) {
        return PHASE_MOVED_KEYS;
    }
    return step->replaced && !step->queue ? PHASE_REPLACE : PHASE_DECLARE;
}

/* Adds the state after each phase, and after each deleted operator policy. */
static void add_states(struct vhost_check *check, struct lq_live live)
{
    struct lq_steps taken = check->steps;
    enum step_phase phase = PHASE_DECLARE;

    for (size_t i = 0; i < check->steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&check->steps, i);
        const bool deletes = step->kind == LQ_STEP_DELETE_RECORD;

        phase = phase_of(step) > phase ? phase_of(step) : phase;
        if (step->kind == LQ_STEP_SET_RECORD && !check->migration) {
            check->ordered = check->change.states.count - 1;
        }
        if (step->record) {
            lq_live_take_operator_policy(&live, step->record, deletes);
        }
        taken.items.count = i + 1;
        if (deletes || i + 1 == check->steps.items.count ||
            phase_of(step + 1) > phase) {
            struct lq_live after = live;

            lq_arena_note(live.arena, lq_live_take_steps(&after, &taken));
            lq_vhost_change_add(&check->change, &after);
        }
    }
}

static void note_retired(const struct vhost_check *check,
                         const struct lq_run_part *deletions)
{
    struct lq_map retained = {.arena = check->change.arena};

    for (size_t i = 0; i < deletions->retained.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&deletions->retained, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            lq_map_keep(&retained, step->name, step);
        }
    }
    for (size_t i = 0; i < deletions->before.queues.count; ++i) {
        const char *const name = lq_live_queue_at(&deletions->before, i)->name;
        struct lq_waiting *const waiting = lq_waiting_in(&check->change, name);

        if (waiting && (lq_is_retired(&deletions->about, name) ||
                        lq_map_get(&retained, name))) {
            waiting->way = LQ_STAY_RETIRED;
        }
    }
}

/* Notes the drains of prune. A migration checks the room for its own. */
static void note_awaited(const struct vhost_check *check)
{
    for (size_t i = 0; i < check->steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&check->steps, i);
        struct lq_waiting *const waiting =
            step->kind == LQ_STEP_DRAIN && !step->replaced
                ? lq_waiting_in(&check->change, step->name)
                : NULL;

        if (waiting) {
            waiting->is_awaited = true;
        }
    }
}

void lq_run_add_risk(struct lq_steps_run *run, const char *vhost,
                     const char *code, const char *text,
                     struct lq_review_brief brief)
{
    struct lq_arena *const arena = run->diags->arena;

    text = lq_text_in_vhost(lq_shown(arena, text), vhost, arena);
    brief.before = brief.before ? lq_shown(arena, brief.before) : NULL;
    brief.object = lq_shown(arena, brief.object);
    brief.after = lq_shown(arena, brief.after);
    lq_array_add(&run->plan.risks, &(struct lq_risk){code, text, brief, vhost},
                 arena);
}

/* Words a loss around its queue, so that like losses share an item. */
static struct lq_review_brief brief_of(const struct lq_message_loss *loss,
                                       struct lq_arena *arena)
{
    const char *const lead =
        loss->kind == LQ_LOSS_OVERFLOW || loss->kind == LQ_LOSS_ALTERNATE
            ? ""
            : "dead letters may be dropped: ";
    const char *const quoted = lq_format(arena, "'%s'", loss->queue);

    if (loss->kind == LQ_LOSS_ROUTE) {
        return (struct lq_review_brief){
            LQ_HARM_LOSS, "rejected or expired messages of ",
            lq_with_cause(loss, " lose their dead-letter route", arena),
            .object = loss->key ? lq_format(arena, "%s with key '%s'", quoted,
                                            loss->key)
                                : quoted};
    }
    return (struct lq_review_brief){
        LQ_HARM_LOSS, lq_format(arena, "%s%s", lead, loss->sentence.before),
        lq_with_cause(loss, loss->sentence.after, arena),
        .object = lq_format(arena, "'%s'", loss->sentence.name)};
}

/*
 * Gives the review a line for each queue whose later messages are at risk. If
 * the file leaves its dead-letter settings alone, and a migration takes away
 * what they lead to, the loss is not meant.
 */
static void list_later_losses(const struct vhost_check *check,
                              const struct lq_array *losses)
{
    struct lq_diags *const diags = check->run->diags;

    for (size_t i = 0; i < losses->count; ++i) {
        const struct lq_message_loss *const loss = lq_array_at(losses, i);

        if (!lq_loss_is_later(loss)) {
            continue;
        }
        if (loss->is_cut && check->migration &&
            lq_waiting_in(&check->change, loss->queue)->way !=
                LQ_STAY_RETIRED) {
            lq_error(diags, NULL,
                     "%s: add a binding for it to the file, or change the "
                     "queue's dead-letter settings",
                     loss->text);
        }
        if (loss->kind == LQ_LOSS_OVERFLOW) {
            lq_warning(diags, NULL, "%s", loss->text);
            lq_warning_brief(diags, brief_of(loss, diags->arena));
        } else if (loss->kind == LQ_LOSS_ALTERNATE) {
            lq_run_add_risk(check->run, check->vhost, "unbound",
                            lq_with_cause(loss, loss->text, diags->arena),
                            brief_of(loss, diags->arena));
        } else {
            lq_run_add_risk(
                check->run, check->vhost, "dead-letters-dropped",
                lq_format(
                    diags->arena,
                    "from now on, a rejected or expired message %s dropped: %s",
                    loss->kind == LQ_LOSS_ROUTE ? "is" : "may be",
                    lq_with_cause(loss, loss->text, diags->arena)),
                brief_of(loss, diags->arena));
        }
    }
}

/* With `reviews`, the plan also gets the risks to later messages. */
static enum lq_status check_vhost(struct vhost_check *check,
                                  struct lq_session *session,
                                  const struct lq_live *before, bool reviews)
{
    struct lq_steps_run *const run = check->run;
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_run_part *const deletions =
        lq_run_part_in(run, check->vhost, false);
    const struct lq_vhost *vhost = &run->wanted.first;
    struct lq_array losses;

    while (vhost && !lq_str_equal_or_null(vhost->name, check->vhost)) {
        vhost = vhost->next;
    }
    check->change =
        lq_vhost_change_of(before, vhost ? vhost->all : NULL, arena);
    check->change.is_rechecked = run->has_checked_losses;
    add_states(check, *before);
    if (arena->failed) {
        return LQ_NOMEM;
    }
    note_awaited(check);
    if (deletions) {
        note_retired(check, deletions);
    }
    if (check->migration) {
        check->change.is_refused = check->migration->is_refused;
        lq_flows_describe(&check->migration->migration->flows, &check->change,
                          &run->consent);
    }
    enum lq_status status = lq_change_guard(
        session, &check->change, run->migrate && !run->options->dry_run,
        &run->consent, &losses);

    if (status == LQ_OK && reviews) {
        list_later_losses(check, &losses);
        lq_warn_neighbour_limits(&check->change, run->diags);
        /* the policies of entries are set first, and as one state */
        if (!vhost || vhost->all->entries || run->wanted.records) {
            lq_refuse_late_ttls(&check->change.states, check->ordered,
                                run->diags);
        }
        status = lq_run_check_unbound(run, session, check->vhost, &check->steps,
                                      &check->change);
    }
    return status;
}

/* Uses the reading that the steps were planned from, if there is a reading. */
static enum lq_status read_and_check(struct vhost_check *check,
                                     struct lq_run_part *only, bool reviews)
{
    struct lq_steps_run *const run = check->run;
    struct lq_run_part *part =
        reviews ? lq_run_part_in(run, check->vhost, true) : only;
    struct lq_session own = {.figures = true};
    const struct lq_live *before =
        run->apply && !only
            ? lq_run_reading(run, &(struct lq_vhost){.name = check->vhost})
            : NULL;
    enum lq_status status = LQ_OK;

    if (reviews && !part) {
        part = lq_run_part_in(run, check->vhost, false);
    }
    if (part && part->vhost.all) {
        before = &part->before;
        check->migration = part->migration ? part : NULL;
    }
    lq_survey_enter(&run->survey, check->vhost);
    lq_session_use(&own, run->survey.client);
    if (!before) {
        status = lq_session_survey(&own);
        before = &own.live;
    }
    if (status == LQ_OK && before->queues.count + before->policies.count > 0) {
        status = check_vhost(
            check, part && part->session.control ? &part->session : &own,
            before, reviews);
    }
    lq_session_close(&own);
    return status;
}

/*
 * Lists a struct vhost_check * for each vhost in which the steps change the
 * topology or an operator policy.
 */
static struct lq_array group_steps(struct lq_steps_run *run,
                                   const struct lq_steps *steps)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_array checks = {.item_size = sizeof(void *)};
    struct lq_map by_name = {.arena = arena};

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *const vhost =
            step->record ? step->record->vhost : step->vhost;
        struct vhost_check *check = lq_map_get(&by_name, vhost ? vhost : "");

        if (step->record && step->record->kind != LQ_RECORD_OPERATOR_POLICY) {
            continue;
        }
        if (!check && (check = lq_alloc(arena, sizeof(*check)))) {
            *check = (struct vhost_check){
                run, vhost, .steps.items.item_size = sizeof(*step)};
            lq_map_keep(&by_name, vhost ? vhost : "", check);
            lq_array_add(&checks, &check, arena);
        }
        if (check) {
            lq_steps_add(&check->steps, step, arena);
        }
    }
    return checks;
}

enum lq_status lq_run_check_losses(struct lq_steps_run *run,
                                   const struct lq_steps *steps,
                                   struct lq_run_part *only)
{
    const struct lq_array checks = group_steps(run, steps);
    const size_t errors = run->diags->error_count;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < checks.count && status == LQ_OK; ++i) {
        status = read_and_check(lq_array_pointer(&checks, i), only,
                                steps == &run->plan.steps);
    }
    run->has_checked_losses = true;
    lq_survey_enter(&run->survey, only ? only->vhost.name : NULL);
    if (status == LQ_OK && run->migrate) {
        lq_drop_consent_check(&run->consent, run->diags);
    } else if (!lq_drop_is_agreed(&run->consent)) {
        lq_error(run->diags, NULL, "%s; or delete it by hand",
                 run->consent.has_stream
                     ? "keep the policy in the file"
                     : "let the messages be consumed first, and keep the "
                       "policy or binding in the file until then");
    }
    run->refused |= run->diags->error_count > errors;
    return status;
}
