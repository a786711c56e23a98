/*
 * Finds out before a read whether it will see all messages, and whether the
 * copies of transfer/rescue.h would leave the queue as it is. Functions return
 * as those of transfer/session.h.
 */
#ifndef LQ_DLQ_READING_H
#define LQ_DLQ_READING_H

#include "messages/transfer/browse.h"

/*
 * lq_browse_collect() with the room that there is for copies. Refuses a browse
 * that only reads, or `requeues_some`, if that may be too little.
 */
enum lq_status lq_reading_collect(struct lq_browse *browse) LQ_CHECK;

/* Refuses a queue whose messages repeated reads would keep beyond their TTL. */
enum lq_status lq_reading_check_ttl(struct lq_session *session,
                                    const struct lq_queue_info *queue) LQ_CHECK;

/* The signs of other readers of a queue. */
struct lq_holders {
    const struct lq_queue_info *queue; /* its name, type and `stats` count */
    bool busy;                         /* another run has its lock */
    bool was_empty;          /* it had no ready messages when the read began */
    struct lq_count unacked; /* of a classic queue, if the caller knows them */
};

/*
 * Whether they hold messages, or probably do. Where the broker does not say,
 * a consumer of a queue that `was_empty` counts as idle. Waits some seconds
 * for the totals of a quorum queue that has consumers.
 */
enum lq_status lq_reading_find_holders(struct lq_session *session,
                                       const struct lq_holders *signs,
                                       bool *found) LQ_CHECK;

/*
 * Counts the messages that a quorum queue holds back from every reader, and
 * warns of them. Those of the last seconds may be missed.
 */
enum lq_status lq_reading_find_delayed(struct lq_session *session,
                                       const struct lq_queue_info *queue,
                                       uint64_t *count) LQ_CHECK;

/*
 * Warns of the dead letters that other queues hold for a queue, since they
 * arrive minutes after it has room. Those of the last seconds may be missed.
 */
enum lq_status lq_reading_warn_of_held(struct lq_session *session,
                                       const char *queue) LQ_CHECK;

#endif
