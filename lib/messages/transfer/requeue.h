/* Finds out whether requeued messages are back in their queue. */
#ifndef LQ_TRANSFER_REQUEUE_H
#define LQ_TRANSFER_REQUEUE_H

#include "messages/transfer/rescue.h"

/* A requeue that has been sent. */
struct lq_requeue {
    struct lq_rescue *rescue;     /* has the messages of a quorum queue */
    struct lq_queue_stats before; /* just before it was sent */
    size_t held;                  /* messages requeued */
    size_t followers;     /* consumers of this run that still hold messages */
    uint64_t held_millis; /* since the first delivery */
    uint64_t arrived;     /* messages that the queue gained meanwhile */
    uint64_t taken;       /* other messages that it was seen to lose */
    uint64_t vanished;    /* those of them that were gone before the requeue */
    bool counted;         /* as a delivery */
    bool forced; /* by a failure, which the broker may not have noticed yet */
    bool shared; /* the queue has consumers of other clients */
    bool joined; /* one of them came during the read */
    bool was_empty; /* it reported neither messages nor consumers afterwards */
};

/* How a requeue ended. The last three are as in struct lq_rescue. */
struct lq_requeue_verdict {
    enum lq_requeue_end end;
    size_t missing;
    int64_t lowest_count;
    bool by_zero;
};

/*
 * Waits for the messages. `*end` is LQ_REQUEUE_VERIFIED, LQ_REQUEUE_SHORT,
 * LQ_REQUEUE_DISPLACED, LQ_REQUEUE_UNSEEN, or LQ_REQUEUE_SENT if something else
 * may have taken them.
 */
enum lq_status lq_requeue_await(struct lq_requeue *requeue,
                                enum lq_requeue_end *end) LQ_CHECK;

/*
 * Its verdict when the queue then has `ready` messages. Reads the rescue's
 * messages, but changes nothing and does not ask the broker.
 */
struct lq_requeue_verdict lq_requeue_judge(const struct lq_requeue *requeue,
                                           uint64_t ready);

#endif
