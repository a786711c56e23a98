/* Where a run takes up a switch. Pure: it looks only at what the broker holds.
 */
#ifndef LQ_STEPS_SWITCH_RESUME_H
#define LQ_STEPS_SWITCH_RESUME_H

#include "change/steps/replaced.h"

/*
 * The state of a switch whose steps are planned: pending, draining, declaring
 * or on trial. After a kill in refilling, a queue whose temporary queue has
 * lost a binding is part of no switch, and its listed steps finish it.
 */
enum lq_switch_state lq_switch_state_in(const struct lq_handover *handover);

#endif
