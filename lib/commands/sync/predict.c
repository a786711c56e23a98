/* Predicts the states that the steps of a run pass through, for all guards. */
#include "commands/sync/run.h"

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

/* Sets `after` to the state that the first `count` steps leave. */
static void predict_after(struct lq_prediction *prediction, size_t count)
{
    struct lq_steps taken = prediction->steps;

    taken.items.count = count;
    prediction->after = prediction->before;
    lq_arena_note(prediction->before.arena,
                  lq_live_take_steps(&prediction->after, &taken));
}

/* Adds the state after each phase, and after each deleted operator policy. */
static void add_states(struct lq_prediction *prediction)
{
    const size_t count = prediction->steps.items.count;
    enum step_phase phase = PHASE_DECLARE;

    for (size_t i = 0; i < count; ++i) {
        const struct lq_step *const step = lq_step_at(&prediction->steps, i);

        phase = phase_of(step) > phase ? phase_of(step) : phase;
        if (step->kind == LQ_STEP_SET_RECORD && !prediction->migration) {
            prediction->ordered = prediction->change.states.count - 1;
        }
        if (step->kind == LQ_STEP_DELETE_RECORD || i + 1 == count ||
            phase_of(step + 1) > phase) {
            predict_after(prediction, i + 1);
            lq_vhost_change_add(&prediction->change, &prediction->after);
        }
    }
}

/* Sets `before`, from the reading that the steps were planned from, if any. */
static enum lq_status find_state_before(struct lq_steps_run *run,
                                        struct lq_prediction *prediction,
                                        bool rereads)
{
    const struct lq_run_part *const part = prediction->part;
    const struct lq_live *reading = NULL;

    if (part && part->vhost.all) {
        reading = &part->before;
    } else if (run->apply && !rereads) {
        reading =
            lq_run_reading(run, &(struct lq_vhost){.name = prediction->vhost});
    }
    if (reading) {
        prediction->before = *reading;
        return LQ_OK;
    }
    struct lq_session session = {.figures = true};

    lq_survey_enter(&run->survey, prediction->vhost);
    lq_session_use(&session, run->survey.client);
    const enum lq_status status = lq_session_survey(&session);
    prediction->before = session.live;
    return status;
}

static void predict_states(const struct lq_steps_run *run,
                           struct lq_prediction *prediction)
{
    const struct lq_live *const before = &prediction->before;
    const struct lq_vhost *vhost = &run->wanted.first;

    /* a first deployment has no message to lose, and needs no graphs */
    if (before->queues.count + before->policies.count == 0) {
        predict_after(prediction, prediction->steps.items.count);
        return;
    }
    while (vhost && !lq_str_equal_or_null(vhost->name, prediction->vhost)) {
        vhost = vhost->next;
    }
    prediction->change = lq_vhost_change_of(before, vhost ? vhost->all : NULL,
                                            run->diags->arena);
    add_states(prediction);
}

/*
 * Lists a prediction, with only its `vhost` and `steps`, for each vhost in
 * which the steps change the topology or an operator policy.
 */
static struct lq_array group_steps(const struct lq_steps *steps,
                                   struct lq_arena *arena)
{
    struct lq_array list = {.item_size = sizeof(void *)};
    struct lq_map by_name = {.arena = arena};

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *const vhost =
            step->record ? step->record->vhost : step->vhost;
        const char *const key = vhost ? vhost : "";
        struct lq_prediction *item = lq_map_get(&by_name, key);

        if (step->record && step->record->kind != LQ_RECORD_OPERATOR_POLICY) {
            continue;
        }
        if (!item) {
            item = lq_alloc(arena, sizeof(*item));
            if (!item) {
                break;
            }
            item->vhost = vhost;
            item->steps.items.item_size = sizeof(*step);
            lq_map_keep(&by_name, key, item);
            lq_array_add(&list, &item, arena);
        }
        lq_steps_add(&item->steps, step, arena);
    }
    return list;
}

enum lq_status lq_run_predict(struct lq_steps_run *run,
                              const struct lq_steps *steps,
                              struct lq_run_part *only, struct lq_array *out)
{
    *out = group_steps(steps, run->diags->arena);
    for (size_t i = 0; i < out->count; ++i) {
        struct lq_prediction *const prediction = lq_array_pointer(out, i);

        prediction->part = only;
        if (steps == &run->plan.steps) {
            prediction->part = lq_run_part_in(run, prediction->vhost, true);
            if (!prediction->part) {
                prediction->part =
                    lq_run_part_in(run, prediction->vhost, false);
            }
        }
        prediction->migration =
            prediction->part ? prediction->part->migration : NULL;
        const enum lq_status status =
            find_state_before(run, prediction, only != NULL);
        if (status != LQ_OK) {
            return status;
        }
        predict_states(run, prediction);
    }
    return lq_arena_status(run->diags->arena, LQ_OK);
}

const struct lq_prediction *lq_run_prediction(const struct lq_steps_run *run,
                                              const char *vhost)
{
    for (size_t i = 0; i < run->predictions.count; ++i) {
        const struct lq_prediction *const at =
            lq_array_pointer(&run->predictions, i);

        if (lq_str_equal_or_null(at->vhost, vhost)) {
            return at;
        }
    }
    return NULL;
}
