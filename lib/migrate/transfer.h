/* Moves the messages of one queue to another. */
#ifndef LQ_MIGRATE_TRANSFER_H
#define LQ_MIGRATE_TRANSFER_H

#include "migrate/seen.h"
#include "transfer/depth.h"

/* The most messages that are in both queues when a move is killed. */
#define LQ_TRANSFER_WINDOW 256

/*
 * Each message is published to the other queue, confirmed, and only then
 * acknowledged. It stays as it is, but for the headers in which brokers count
 * deliveries, and the name of another user, which would keep it from its queue;
 * in a dead-letter queue, where it would vanish, an expiration too.
 */
struct lq_transfer {
    /* the caller sets these; the rest is zeroed at first */
    struct lq_session *session;
    const char *from;
    const char *to;
    enum lq_role role;    /* of both */
    bool is_fed;          /* messages still arrive: it ends once it has moved
                             what was there */
    struct lq_seen *seen; /* moves only the first of messages that are alike in
                             every byte and have an event id; NULL: all */
    /* set by lq_transfer_run() */
    uint64_t moved;
    uint64_t dropped;  /* as the same was moved before */
    uint64_t doubtful; /* published, and perhaps in both */
};

/*
 * LQ_OK when the queue is empty, or has caught up. LQ_REFUSED, with an error,
 * when the broker ends it, when there is no room, or when somebody else
 * consumes the queue; without one, when the hooks say stop. LQ_LOST; LQ_NOMEM.
 * What was not moved is where it was.
 */
enum lq_status lq_transfer_run(struct lq_transfer *transfer) LQ_CHECK;

#endif
