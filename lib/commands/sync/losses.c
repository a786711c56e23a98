/* Gives the check for loss the states that the steps of a run pass through. */
#include "commands/sync/run.h"

#include "change/apply/policy_guard.h"
#include "change/loss/neighbour_limits.h"
#include "change/loss/readers.h"
#include "change/prune/retire.h"
#include "core/base/text.h"

static void note_retired(const struct lq_prediction *prediction,
                         const struct lq_run_part *deletions)
{
    struct lq_map retained = {.arena = prediction->change.arena};

    for (size_t i = 0; i < deletions->retained.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&deletions->retained, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            lq_map_keep(&retained, step->name, step);
        }
    }
    for (size_t i = 0; i < deletions->before.queues.count; ++i) {
        const char *const name = lq_live_queue_at(&deletions->before, i)->name;
        struct lq_waiting *const waiting =
            lq_waiting_in(&prediction->change, name);

        if (waiting && (lq_is_retired(&deletions->about, name) ||
                        lq_map_get(&retained, name))) {
            waiting->way = LQ_STAY_RETIRED;
        }
    }
}

/* Notes the drains of prune. A migration checks the room for its own. */
static void note_awaited(const struct lq_prediction *prediction)
{
    for (size_t i = 0; i < prediction->steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&prediction->steps, i);

        if (step->kind != LQ_STEP_DRAIN || step->replaced) {
            continue;
        }
        struct lq_waiting *const waiting =
            lq_waiting_in(&prediction->change, step->name);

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
static void list_later_losses(struct lq_steps_run *run,
                              const struct lq_prediction *prediction,
                              const struct lq_array *losses)
{
    struct lq_diags *const diags = run->diags;

    for (size_t i = 0; i < losses->count; ++i) {
        const struct lq_message_loss *const loss = lq_array_at(losses, i);

        if (!lq_loss_is_later(loss)) {
            continue;
        }
        if (loss->is_cut && prediction->migration &&
            lq_waiting_in(&prediction->change, loss->queue)->way !=
                LQ_STAY_RETIRED) {
            lq_error(diags, NULL, "%s", loss->text);
            lq_way_out(diags, "add a binding for it to the file");
            lq_way_out(diags, "change the queue's dead-letter settings");
        }
        if (loss->kind == LQ_LOSS_OVERFLOW) {
            lq_warning(diags, NULL, "%s", loss->text);
            lq_warning_brief(diags, brief_of(loss, diags->arena));
        } else if (loss->kind == LQ_LOSS_ALTERNATE) {
            lq_run_add_risk(run, prediction->vhost, "unbound",
                            lq_with_cause(loss, loss->text, diags->arena),
                            brief_of(loss, diags->arena));
        } else {
            lq_run_add_risk(
                run, prediction->vhost, "dead-letters-dropped",
                lq_format(
                    diags->arena,
                    "from now on, a rejected or expired message %s dropped: %s",
                    loss->kind == LQ_LOSS_ROUTE ? "is" : "may be",
                    lq_with_cause(loss, loss->text, diags->arena)),
                brief_of(loss, diags->arena));
        }
    }
}

/* Gives the plan the risks to later messages, and checks the former keys. */
static enum lq_status
add_risks_and_check_keys(struct lq_steps_run *run,
                         const struct lq_prediction *prediction,
                         const struct lq_array *losses)
{
    const struct lq_topology *const plan = prediction->change.plan;
    const char *losing_queue = NULL;

    list_later_losses(run, prediction, losses);
    lq_warn_neighbour_limits(&prediction->change, run->diags);
    /* the policies of entries are set first, and as one state */
    if (!plan || plan->entries || run->wanted.records) {
        lq_refuse_late_ttls(&prediction->change.states, prediction->ordered,
                            run->diags);
    }
    const enum lq_status status =
        run->has_checked_losses
            ? LQ_OK
            : lq_run_check_keys(run, prediction, &losing_queue);

    lq_run_warn_unbound(run, prediction, losing_queue);
    return status;
}

/* `is_of_plan`: the steps are those of the plan, and not planned again. */
static enum lq_status check_vhost(struct lq_steps_run *run,
                                  struct lq_prediction *prediction,
                                  bool is_of_plan)
{
    const struct lq_run_part *const deletions =
        lq_run_part_in(run, prediction->vhost, false);
    struct lq_session own = {.figures = true};
    struct lq_session *const session =
        prediction->part && prediction->part->session.control
            ? &prediction->part->session
            : &own;
    struct lq_array losses;

    prediction->change.is_rechecked = run->has_checked_losses;
    note_awaited(prediction);
    if (deletions) {
        note_retired(prediction, deletions);
    }
    if (prediction->part && prediction->migration) {
        prediction->change.is_refused = prediction->part->is_refused;
        lq_flows_describe(&prediction->migration->flows, &prediction->change,
                          &run->consent);
    }
    lq_survey_enter(&run->survey, prediction->vhost);
    lq_session_use(&own, run->survey.client);
    enum lq_status status = lq_change_guard(
        session, &prediction->change, run->migrate && !run->options->dry_run,
        &run->consent, &losses);

    if (status == LQ_OK) {
        status = lq_refuse_cut_readers(session, &prediction->change);
    }
    lq_session_close(&own);
    if (status == LQ_OK && is_of_plan) {
        status = add_risks_and_check_keys(run, prediction, &losses);
    }
    return status;
}

enum lq_status lq_run_check_losses(struct lq_steps_run *run,
                                   const struct lq_steps *steps,
                                   struct lq_run_part *only)
{
    const bool is_of_plan = steps == &run->plan.steps;
    const size_t errors = run->diags->error_count;
    struct lq_array predictions;
    enum lq_status status = lq_run_predict(run, steps, only, &predictions);

    if (is_of_plan) {
        run->predictions = predictions;
    }
    for (size_t i = 0; i < predictions.count && status == LQ_OK; ++i) {
        struct lq_prediction *const at = lq_array_pointer(&predictions, i);

        if (at->change.states.count > 0) {
            status = check_vhost(run, at, is_of_plan);
        }
    }
    run->has_checked_losses = true;
    lq_survey_enter(&run->survey, only ? only->vhost.name : NULL);
    if (status == LQ_OK && run->migrate) {
        lq_drop_consent_check(&run->consent, run->diags);
    } else if (!lq_drop_is_agreed(&run->consent)) {
        lq_error(run->diags, NULL, "a deletion would drop waiting messages");
        lq_way_out(run->diags, "%s",
                   run->consent.has_stream
                       ? "keep the policy in the file"
                       : "let the messages be consumed first, and keep the "
                         "policy or binding in the file until then");
        lq_way_out(run->diags, "delete it by hand");
    }
    run->refused |= run->diags->error_count > errors;
    return status;
}
