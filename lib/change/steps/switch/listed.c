/* The actions of the states of a switch that take its listed steps. */
#include "change/steps/switch/run.h"

enum lq_status lq_switch_take_steps(struct lq_switch_run *run)
{
    const struct lq_stage stage = lq_switch_stage(run);
    const enum lq_status status = lq_take_stage(&stage);

    run->next += status == LQ_OK ? stage.count : 0;
    return status;
}

enum lq_status lq_switch_refill(struct lq_switch_run *run)
{
    const struct lq_stage stage = lq_switch_stage(run);

    if (stage.steps->kind != LQ_STEP_MOVE) {
        return lq_switch_take_steps(run);
    }
    const enum lq_status status =
        lq_move_for(run->execution, stage.steps, run->extras.move_millis);

    if (status == LQ_OK && !lq_run_at(&stage, 0)->paused) {
        lq_stage_done(&stage);
        ++run->next;
    }
    return status;
}
