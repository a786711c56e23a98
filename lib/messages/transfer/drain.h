/* Feeds the mover from a queue, in order and in bounded memory. */
#ifndef LQ_TRANSFER_DRAIN_H
#define LQ_TRANSFER_DRAIN_H

#include "messages/transfer/session.h"

/* The most messages that are in both queues if the process is killed. */
#define LQ_DRAIN_WINDOW 256

/* Why a drain ended. */
enum lq_drain_end {
    LQ_DRAIN_DONE,
    LQ_DRAIN_FULL,       /* the target nacked a message */
    LQ_DRAIN_UNROUTABLE, /* a message was returned */
    LQ_DRAIN_TOO_LARGE,  /* headers over frame_max, or max_message_size */
    LQ_DRAIN_BLOCKED,    /* by a resource alarm */
    LQ_DRAIN_IN_USE,     /* the source has another consumer */
    LQ_DRAIN_CANCELLED,  /* by the `stop` hook */
    LQ_DRAIN_FAILED      /* anything else */
};

/* What a drain tells its follower. */
struct lq_drain_state {
    uint64_t backlog;    /* ready in the source, counted twice a second */
    uint64_t by_name_at; /* lq_now_millis() of the last message by name, or 0 */
    bool is_idle;        /* all deliveries are confirmed and acknowledged */
    bool is_blocked;     /* an alarm keeps one of them from being confirmed */
    bool is_cancelled;   /* the consumer; only its last deliveries are moved */
    bool is_stopping;    /* after a failure: only confirms are awaited */
};

/*
 * Keeps a drain open on an empty queue and during an alarm. `follow` is called
 * at least every 50 ms, under the rules of `prepare`, and ends the drain by
 * setting `*is_done`.
 */
struct lq_follower {
    enum lq_status (*follow)(void *data, const struct lq_drain_state *state,
                             bool *is_done);
    void *data;
};

struct lq_drain {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *session;
    const char *from;
    const char *to; /* for error messages; `prepare` does the routing */
    /*
     * Turns a delivery into the message to publish: see lq_republish(). What it
     * allocates in `scratch` lives long enough. With `*drop`, the delivery is
     * acknowledged and not published. It may use the session's `control`, but
     * not its consumer. Any status but LQ_OK ends the drain.
     */
    enum lq_status (*prepare)(void *data, struct lq_message *message,
                              struct lq_arena *scratch, bool *drop);
    /* Called twice a second, under the same rules. May be NULL. */
    enum lq_status (*tick)(void *data);
    void *data;
    /* NULL: none. It needs `is_fed` and `doubts_zero`. */
    const struct lq_follower *follower;
    bool may_fill;     /* LQ_DRAIN_FULL is LQ_REFUSED without an error */
    bool is_fed;       /* messages keep arriving: end once the backlog stops
                          shrinking */
    bool doubts_zero;  /* consume even if it counts 0: only a leader delivers */
    bool doubts_count; /* count once subscribed; cleared when that is done */
    bool is_classic;   /* the source is known to be a classic queue */
    /* The caller counts the source again, so a short backlog is enough. */
    bool is_recounted;
    const struct lq_queue_stats *count; /* of the source, just taken; or NULL */
    size_t window; /* 1 to LQ_DRAIN_WINDOW; 0: the latter */
    /* Results, valid whatever the status. */
    enum lq_drain_end end;
    uint64_t found;    /* in the source at first, by that count */
    uint64_t moved;    /* confirmed by the target */
    uint64_t dropped;  /* by `prepare` */
    uint64_t nacked;   /* by the target, and left in the source */
    uint64_t doubtful; /* perhaps in both queues */
    bool reordered;    /* a message overtook one that stayed in the source */
};

/*
 * Moves messages until none is ready; a missing queue has none. It has no fixed
 * wait, and a failure adds one error. What was not moved is requeued.
 */
enum lq_status lq_drain_run(struct lq_drain *drain) LQ_CHECK;

#endif
