/*
 * Reads a queue's messages and keeps them unacknowledged, so that nobody else
 * gets them, until they are acknowledged or requeued in their order.
 */
#ifndef LQ_TRANSFER_BROWSE_H
#define LQ_TRANSFER_BROWSE_H

#include "messages/transfer/rescue.h"

enum lq_choice {
    LQ_CHOICE_PASS,  /* not wanted */
    LQ_CHOICE_TAKE,  /* wanted: a copy is kept */
    LQ_CHOICE_ENOUGH /* the same, and no more are wanted */
};

/* A chosen message. */
struct lq_held {
    uint64_t tag; /* delivery tag */
    uint64_t at;  /* in the spill */
    size_t body;  /* length in bytes */
};

struct lq_browse {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *session;
    const struct lq_queue_info *queue;
    struct lq_consumer *consumer; /* NULL: the session's */
    /* Called for each message until enough are chosen. */
    enum lq_status (*choose)(void *data, const struct lq_message *message,
                             enum lq_choice *out);
    void *data;
    bool bodiless;  /* keep the lengths of bodies only */
    bool read_only; /* refuse once failed reads have nearly used up the limit */
    bool busy;      /* another run has the lock, and may hold messages */
    size_t first;   /* first prefetch, if that may be enough; 0: a default */
    struct lq_count room; /* of lq_room_read(); zeroed: unknown */
    bool marks;      /* as in struct lq_rescue; `choose` sees the originals */
    bool may_rotate; /* copies may stay at the tail of a long queue */
    bool requeues_some; /* so stop where their copies might not fit */
    bool in_steps;      /* hold no more at a time than `room` has copies for */
    bool optional; /* a user who may not read gets no error, but `denied` */
    /* Results. */
    bool denied;
    bool out_of_room; /* reading was refused for that, without an error */
    struct lq_spill spill;
    struct lq_array chosen; /* struct lq_held, in queue order */
    size_t ready;           /* messages in the queue at the start */
    size_t looked;          /* deliveries */
    bool enough;            /* no more are wanted */
    uint64_t until;         /* settle by then: lq_now_millis() */
    struct lq_rescue rescue;
    size_t requested; /* deliveries that the broker may have sent */
    /* Private. */
    int64_t highest_count; /* x-delivery-count */
    bool last_redelivered;
    int64_t last_requeues;  /* of the last delivery */
    size_t alike;           /* deliveries in a row with that count */
    bool revoked;           /* the broker has requeued the messages */
    enum lq_status failure; /* after which no more are wanted */
    uint64_t acked_to;      /* all tags up to it are acknowledged */
    size_t acked;
    size_t ack_frames;
    size_t batches;    /* each is a consumer of its own */
    uint64_t began;    /* lq_now_millis() */
    bool halted;       /* the first message showed that reading on is a risk */
    bool reordered;    /* the order could not be kept */
    bool follows;      /* by lq_browse_follow() */
    size_t unreported; /* requeued by the browse that adopted this one */
    struct lq_browse *follower; /* of lq_browse_adopt(), or NULL */
};

/*
 * Reads up to `queue->stats.ready` messages, until enough are chosen. May also
 * return LQ_IO. Whatever the result, the caller ends with lq_browse_requeue()
 * and lq_browse_close().
 */
enum lq_status lq_browse_collect(struct lq_browse *browse) LQ_CHECK;

/* Warns that a read lacks the messages that consumers hold, if any. */
void lq_warn_of_consumers(const struct lq_session *session, const char *queue);

/* In place of lq_browse_collect(): subscribes, and lets lq_browse_keepalive()
 * read what arrives. */
enum lq_status lq_browse_follow(struct lq_browse *browse) LQ_CHECK;

/*
 * Ends lq_browse_follow() on a connection of its own, in place of requeueing
 * and closing it. Its messages belong behind those of `browse`, which takes
 * over the connection and requeues them after its own.
 */
enum lq_status lq_browse_adopt(struct lq_browse *browse,
                               struct lq_browse *follower) LQ_CHECK;

/*
 * Serves the connection; call it at least every other second. LQ_REFUSED when
 * the broker has requeued the messages.
 */
enum lq_status lq_browse_keepalive(struct lq_browse *browse) LQ_CHECK;

/* Acknowledges chosen messages. LQ_REFUSED: the channel is closed. */
enum lq_status lq_browse_ack(struct lq_browse *browse, size_t first,
                             size_t count) LQ_CHECK;

/*
 * Requeues what is not acknowledged, waits until it is ready again, and reports
 * what the read cost, if anything. LQ_REFUSED if messages did not come back.
 * Chosen messages can still be read.
 */
enum lq_status lq_browse_requeue(struct lq_browse *browse) LQ_CHECK;

/*
 * Whether lq_browse_requeue() has replaced a chosen message by a copy. The
 * caller must have acknowledged none.
 */
bool lq_browse_is_replaced(const struct lq_browse *browse, size_t index);

/* Frees the copies. */
void lq_browse_close(struct lq_browse *browse);

/*
 * Reads a chosen message; `out` is valid until the next call. A body that was
 * not kept has a length and no bytes. LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_browse_read(struct lq_browse *browse, size_t index,
                              struct lq_message *out) LQ_CHECK;

#endif
