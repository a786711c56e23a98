#include "change/steps/switch/resume.h"

static enum lq_switch_state state_of(const struct lq_replaced *item)
{
    if (item->why) {
        /* the old queue is there, or a way back has restored it */
        return item->is_on_trial ? LQ_SWITCH_DRAINING : LQ_SWITCH_PENDING;
    }
    return item->live[LQ_ORIGINAL] ? LQ_SWITCH_ON_TRIAL : LQ_SWITCH_DECLARING;
}

/* The queue that is furthest behind decides, once any queue has begun. */
enum lq_switch_state lq_switch_state_in(const struct lq_handover *handover)
{
    enum lq_switch_state earliest = LQ_SWITCH_ON_TRIAL;
    bool has_begun = false;

    for (size_t i = 0; i < handover->queues.items.count; ++i) {
        const struct lq_replaced *const item =
            lq_step_at(&handover->queues, i)->replaced;
        const enum lq_switch_state state = state_of(item);

        earliest = state < earliest ? state : earliest;
        /* companions are emptied before any switch begins */
        has_begun |=
            state != LQ_SWITCH_PENDING && (item->handover || !item->why);
    }
    if (!has_begun) {
        return LQ_SWITCH_PENDING;
    }
    return earliest == LQ_SWITCH_PENDING ? LQ_SWITCH_DRAINING : earliest;
}
