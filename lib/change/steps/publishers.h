/* What the broker's statistics show about publishers. They lag by seconds. */
#ifndef LQ_STEPS_PUBLISHERS_H
#define LQ_STEPS_PUBLISHERS_H

#include "change/steps/consumers.h"
#include "change/steps/step.h"

/*
 * Sets `publishes` of each closing, from the channels that its connection has
 * open. Returns as lq_management_get().
 */
enum lq_status
lq_closings_find_publishers(struct lq_session *session,
                            const struct lq_consumers *consumers) LQ_CHECK;

/*
 * Sets `only_routed` of the deletions of queues if the broker has counted
 * the publishers of the virtual host, and none at its default exchange. Returns
 * as lq_management_get().
 */
enum lq_status lq_mark_only_routed(struct lq_session *session,
                                   const struct lq_steps *steps) LQ_CHECK;

#endif
