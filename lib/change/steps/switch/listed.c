/* The actions of the states of a switch that take its listed steps. */
#include "change/steps/switch/run.h"

#include "change/steps/move.h"

enum lq_status lq_switch_take_steps(struct lq_switch_run *run)
{
    const struct lq_stage stage = lq_switch_stage(run);
    const enum lq_status status = lq_take_stage(&stage);

    run->next += status == LQ_OK ? stage.count : 0;
    return status;
}

/* The next move that was prepared and has not begun, or NULL. */
static struct lq_move *next_prepared(const struct lq_switch_run *run)
{
    const struct lq_stage all = lq_switch_queues(run);

    for (size_t i = 0; i < all.count; ++i) {
        struct lq_move *const move =
            lq_queue_run_of(run->execution, all.steps[i].partner)->paused;

        if (move && !move->is_begun) {
            return move;
        }
    }
    return NULL;
}

/*
 * Consumers wait, so every queue gets its backlog before the first gets its
 * routes. Its listed move then adds what has come since.
 */
enum lq_status lq_switch_refill(struct lq_switch_run *run)
{
    const struct lq_stage stage = lq_switch_stage(run);

    if (!run->has_prepared_refills) {
        run->has_prepared_refills = true;
        return lq_prepare_refills(&(struct lq_stage){
            run->execution, stage.steps, run->end - run->next});
    }
    if (stage.steps->kind != LQ_STEP_MOVE) {
        return lq_switch_take_steps(run);
    }
    struct lq_move *const ahead = next_prepared(run);
    const enum lq_status status =
        ahead
            ? lq_move_ahead(ahead)
            : lq_move_for(run->execution, stage.steps, run->extras.move_millis);

    run->has_paused_move = ahead
                               ? ahead->is_paused && run->extras.move_millis > 0
                               : lq_run_at(&stage, 0)->paused != NULL;
    if (status == LQ_OK && !ahead && !run->has_paused_move) {
        lq_stage_done(&stage);
        ++run->next;
    }
    return status;
}
