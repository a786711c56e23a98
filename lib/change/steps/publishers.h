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

/* Reads the rates of a queue in the last 30 s; `*out` may be NULL. The same. */
enum lq_status lq_queue_history(struct lq_session *session, const char *queue,
                                json_t **out) LQ_CHECK;

/*
 * Whether a counter has grown lately. The `history` ends up to 5 s before the
 * `latest` totals, and the present rate is 0 whenever a channel reports late.
 */
bool lq_counter_is_recent(const json_t *latest, const json_t *history,
                          const char *counter, struct lq_arena *arena);

#endif
