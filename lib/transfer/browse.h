/*
 * Letters in hand: delivered, and not settled yet. They are held at the broker,
 * where nobody else gets them, until they are acknowledged or put back.
 */
#ifndef LQ_TRANSFER_BROWSE_H
#define LQ_TRANSFER_BROWSE_H

#include "transfer/queue.h"
#include "transfer/spill.h"

/* What to do with a letter that was delivered. */
enum lq_choice {
    LQ_CHOICE_PASS,  /* it goes back */
    LQ_CHOICE_TAKE,  /* it is one of those wanted: its bytes are kept */
    LQ_CHOICE_ENOUGH /* the same, and no more are wanted */
};

/* A letter that was chosen. */
struct lq_held {
    uint64_t tag; /* of its delivery, from 1 */
    uint64_t at;  /* in the spill */
    size_t body;  /* its bytes, for a hold without bodies */
};

struct lq_browse {
    /* the caller sets these; the rest is zeroed at first */
    struct lq_session *session;
    const struct lq_queue_info *queue;
    /* Chooses. LQ_OK or LQ_NOMEM. */
    enum lq_status (*choose)(void *data, const struct lq_message *message,
                             enum lq_choice *out);
    void *data;
    bool bodiless; /* keep no bodies, but their lengths */
    size_t first; /* letters to ask for at first, if that may be enough; 0: many
                     are needed */
    /* set by lq_browse_collect() */
    struct lq_spill spill;
    struct lq_array chosen; /* struct lq_held, in the order of the queue */
    size_t looked;          /* letters that were delivered */
    bool enough;            /* no more are wanted */
    bool last_was_back;     /* the last one had been put back before */
    enum lq_status failure; /* after which none is wanted either */
    uint64_t until;         /* when they must be settled: lq_now_millis() */
    uint64_t acked_to;      /* the tag up to which all are acknowledged */
    size_t acked;
};

/*
 * Takes letters that were in the queue when the session turned to it, in their
 * order, until enough are chosen, and holds them all; later ones stay where
 * they are. LQ_OK; LQ_REFUSED when the hooks say stop, or when the broker ends
 * it, which an error reports; LQ_LOST; LQ_IO (no room to keep them); LQ_NOMEM.
 * In any case, the caller ends with lq_browse_requeue() and lq_browse_close().
 */
enum lq_status lq_browse_collect(struct lq_browse *browse) LQ_CHECK;

/*
 * Keeps the connection alive: to be called every other second while letters are
 * held. LQ_OK; LQ_REFUSED, with an error, when the broker has taken them back;
 * LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_browse_keepalive(struct lq_browse *browse) LQ_CHECK;

/*
 * Reports that the broker has taken back what was held, for what it told a
 * consumer of the queue: LQ_REFUSED.
 */
enum lq_status lq_browse_revoked(const struct lq_browse *browse,
                                 const struct lq_delivery *delivery);

/*
 * Acknowledges `count` chosen letters from `first` on: they are gone. LQ_OK,
 * LQ_LOST, LQ_REFUSED (the channel is closed, and they are back) or LQ_NOMEM.
 */
enum lq_status lq_browse_ack(struct lq_browse *browse, size_t first,
                             size_t count) LQ_CHECK;

/*
 * Puts everything that is not acknowledged back to where it was, and waits
 * until the broker has it. What was chosen can still be read. LQ_OK, LQ_LOST
 * (it goes back all the same) or LQ_NOMEM.
 */
enum lq_status lq_browse_requeue(struct lq_browse *browse) LQ_CHECK;

/* Forgets what was chosen. */
void lq_browse_close(struct lq_browse *browse);

/*
 * Reads a chosen letter, from 0; `out` is valid until the next call. A body
 * that was not kept has a length and no bytes. LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_browse_read(struct lq_browse *browse, size_t index,
                              struct lq_message *out) LQ_CHECK;

#endif
