/* Keeps a run from taking the room that a destination needs for retries. */
#ifndef LQ_DLQ_THROTTLE_H
#define LQ_DLQ_THROTTLE_H

#include "messages/dlq/inflow.h"

/*
 * A queue and its waiting retries should stay within so many quarters of its
 * limits. The rest is for publishers and new retries.
 */
#define LQ_USABLE_QUARTERS 3

/* Of one destination. Times are those of lq_now_millis(). */
struct lq_throttle {
    /* Set before the run; the rest is zeroed. */
    bool is_on;
    bool may_wait; /* instead of stopping when the retries would not fit */
    bool waits;    /* already well below the destination's limits */
    uint64_t retry_millis; /* within which the first retries are back */
    uint64_t other_due; /* messages of lq_inflow_due() that are not the run's */
    bool may_fill; /* nearly full at first, but the run fitted, and no retry
                      waited */
    /* Private. */
    struct lq_amount used; /* at the last count, and published since */
    struct lq_amount due;  /* at the last count */
    struct lq_amount sent; /* that the queue may hold, and statistics lack */
    uint64_t largest;      /* of `sent`, in bytes */
    uint64_t taken;        /* messages that have got room in this run */
    uint64_t counted_at;
    uint64_t measured_at;
    uint64_t sent_at;
    uint64_t waits_since; /* 0: the queue is well below its limits */
    bool has_sent;        /* since the last count */
    bool has_told;        /* the user, that the run waits */
    bool has_warned;      /* by lq_throttle_warn() */
};

enum lq_room_answer { LQ_ROOM_TAKEN, LQ_ROOM_LATER, LQ_ROOM_NONE };

/*
 * Takes the room for a message with a body of `bytes`. Counts the queues when
 * that is due, which needs `is_confirmed`: no publish of the run is under way.
 * Returns as lq_inflow_count().
 */
enum lq_status lq_throttle_ask(struct lq_session *session,
                               struct lq_target_queue *target, uint64_t bytes,
                               bool is_confirmed,
                               enum lq_room_answer *out) LQ_CHECK;

/* Whether such a message may be published, by the last count. Does no I/O. */
bool lq_throttle_has_room(struct lq_target_queue *target, uint64_t bytes,
                          uint64_t now);

/*
 * Warns, once, if `amount` exceeds the usable part of a target that loses
 * retries when it is full. `advice` is printable.
 */
void lq_throttle_warn(const struct lq_session *session,
                      struct lq_target_queue *target, struct lq_amount amount,
                      const char *advice);

/* Whether an amount is within so many quarters of a queue's limits. */
bool lq_fits_quarters(struct lq_amount amount,
                      const struct lq_queue_limits *limits, unsigned quarters);

#endif
