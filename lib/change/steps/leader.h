/*
 * Quorum queues and their leaders. One without a leader looks empty, whatever
 * it holds, or has an outdated count: see transfer/depth.h.
 */
#ifndef LQ_STEPS_LEADER_H
#define LQ_STEPS_LEADER_H

#include "messages/transfer/depth.h"

/*
 * Waits until the broker has noted down the quorum queues that it has just
 * declared. If it is killed within a second, it forgets where it kept what they
 * hold, and before RabbitMQ 4.3 they never get a leader again. The status of
 * lq_session_sleep().
 */
enum lq_status lq_leader_settle(const struct lq_session *session) LQ_CHECK;

/*
 * Makes sure that each of the quorum queues has a leader.
 * LQ_OK; LQ_REFUSED, with an error if one has none, or without one when the
 * hooks say stop; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_leader_check(struct lq_session *session,
                               const char *const *queues,
                               size_t count) LQ_CHECK;

/*
 * Declares a queue once more if its broker forgot it, as above, before anything
 * led to it. The same; `*renewed` tells whether it did: lq_leader_settle() is
 * then left to do.
 */
enum lq_status lq_leader_restore(struct lq_session *session,
                                 const struct lq_queue *queue,
                                 bool *renewed) LQ_CHECK;

/*
 * Finds out whether a quorum queue exists without a leader, which is no error
 * here. The status of lq_depth_wait(), or of a new connection.
 */
enum lq_status lq_leader_ask(struct lq_session *session, const char *queue,
                             bool *is_leaderless) LQ_CHECK;

struct lq_hold;

/* Replacement queues that an earlier run may not have verified. */
struct lq_renewal {
    const struct lq_queue *const *queues;
    size_t count;
    struct lq_hold *hold; /* if it has a command, it covers the deletions */
    bool is_polled;       /* workers may take messages without a consumer */
    /*
     * Result: an lq_now_millis() for each queue, before which it must get no
     * message; 0 for a queue that stays.
     */
    uint64_t *saved_at;
};

/*
 * Deletes and declares again those of the queues that were never used. That
 * ends a member of the former queue which missed its deletion, and whose log is
 * too short to show that. After a failure, the hold may still be on.
 */
enum lq_status lq_leader_renew(struct lq_session *session,
                               const struct lq_renewal *renewal) LQ_CHECK;

#endif
