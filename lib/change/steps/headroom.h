/*
 * Makes room in a full queue for messages that the broker has already accepted.
 *
 * While messages move, the queue that they leave takes new ones, so the two
 * queues together may exceed the limit. Unacknowledged messages do not count
 * towards a limit: consumers hold the first messages of the target until the
 * move is over, and then requeue them. The queue ends above its limit, as after
 * any requeue, and rejects publishes until it is consumed.
 */
#ifndef LQ_STEPS_HEADROOM_H
#define LQ_STEPS_HEADROOM_H

#include "messages/transfer/rescue.h"

#define LQ_HEADROOM_CONSUMERS 32

/* Functions return the statuses of transfer/session.h. */
struct lq_headroom {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *session;
    const char *queue; /* must not be auto-delete */
    /* For copies of messages at the delivery limit; no source: none are made.
     */
    struct lq_live_binding copy_route;
    /* Private, except for reading `count`. */
    struct lq_queue_info info;
    struct lq_rescue rescues[LQ_HEADROOM_CONSUMERS];
    struct lq_consumer *consumers[LQ_HEADROOM_CONSUMERS];
    uint64_t credit[LQ_HEADROOM_CONSUMERS]; /* deliveries each may still get */
    size_t count;
};

/*
 * Makes room for up to LQ_PREFETCH_MAX more messages. `count` must be less than
 * LQ_HEADROOM_CONSUMERS.
 */
enum lq_status lq_headroom_add(struct lq_headroom *headroom,
                               uint64_t messages) LQ_CHECK;

/* Receives deliveries and sends heartbeats, without waiting. */
enum lq_status lq_headroom_poll(struct lq_headroom *headroom) LQ_CHECK;

/* Requeues the held messages in order, or copies them, and disconnects. */
enum lq_status lq_headroom_release(struct lq_headroom *headroom) LQ_CHECK;

#endif
