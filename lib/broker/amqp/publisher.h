/* A connection that publishes messages, and learns what became of each. */
#ifndef LQ_BROKER_AMQP_PUBLISHER_H
#define LQ_BROKER_AMQP_PUBLISHER_H

#include "broker/connection.h"
#include "core/base/diag.h"
#include "core/model/message.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lq_publisher;

/*
 * Connects as lq_amqp_open() does, and opens a channel in confirm mode.
 * Its heartbeats are sent as a consumer's are; only lq_publisher_next() notices
 * that the broker's have stopped.
 */
enum lq_status lq_publisher_open(const struct lq_connection *connection,
                                 struct lq_diags *diags,
                                 struct lq_publisher **out) LQ_CHECK;

/* Says goodbye, unless something is still to be written, and hangs up. */
void lq_publisher_close(struct lq_publisher *publisher);

/*
 * Numbers the next messages from 1 again. Returns false, and the caller must
 * close the publisher, unless it is idle, usable and was active just now.
 */
bool lq_publisher_reuse(struct lq_publisher *publisher) LQ_CHECK;

/*
 * Publishes messages, mandatory, without waiting. `*taken` is how many of them
 * were taken: fewer than `count`, perhaps none, when megabytes are still to be
 * written, or when an alarm blocks the broker; lq_publisher_next() then makes
 * room. The bytes are copied. The messages of a publisher are numbered from 1
 * in the order in which they were taken.
 *
 * LQ_OK; LQ_INVALID when the first message that was not taken can never be (its
 * properties do not fit in a frame, or its key or exchange has more than 255
 * bytes), with an error; LQ_REFUSED when the channel is closed; LQ_LOST;
 * LQ_NOMEM.
 */
enum lq_status lq_publisher_send(struct lq_publisher *publisher,
                                 const struct lq_message *messages,
                                 size_t count, size_t *taken) LQ_CHECK;

/*
 * Has the node route later messages only once it has passed a barrier: see
 * barrier.h. Does not wait; a denial closes the channel. LQ_OK, LQ_LOST or
 * LQ_NOMEM.
 */
enum lq_status lq_publisher_catch_up(struct lq_publisher *publisher,
                                     const struct lq_binding *barrier) LQ_CHECK;

/* How many messages were taken and have no outcome yet. */
size_t lq_publisher_in_flight(const struct lq_publisher *publisher);

/* When a part of a message was last sent, or an outcome received. */
uint64_t lq_publisher_active_at(const struct lq_publisher *publisher);

/*
 * The max_message_size in the reply text that closed a channel. UINT64_MAX for
 * any other text, and for NULL.
 */
uint64_t lq_size_limit_in(const char *reply);

enum lq_publisher_event_kind {
    LQ_NO_EVENT, /* none by that moment, or a stop ended the wait */
    /* The outcome of messages `first` to `last`; each has one outcome. */
    LQ_CONFIRMED,
    LQ_NACKED,   /* the broker did not take them */
    LQ_RETURNED, /* no queue wanted it: `code` and `text` */
    /*
     * They are confirmed, but one of them was returned, and nothing shows
     * which: any of them may have reached no queue. This happens when messages
     * in flight together are alike in everything; `code` and `text` are of the
     * last return.
     */
    LQ_DOUBTFUL,
    LQ_BLOCKED,   /* an alarm: `text` has the reason, printable */
    LQ_UNBLOCKED, /* no longer */
    /*
     * The channel is closed: `code` and `text`. Messages without an outcome
     * may be in their queues all the same. Every call reports it from then on,
     * after all outcomes.
     */
    LQ_PUBLISHER_CLOSED
};

struct lq_publisher_event {
    enum lq_publisher_event_kind kind;
    uint64_t first;
    uint64_t last;
    int code;          /* AMQP reply code, e.g. 312 or 406 */
    const char *text;  /* the broker's own words, in the arena; else NULL */
    const char *shown; /* the same, fit to be shown */
};

/*
 * Writes what is still to be written and takes the next event, waiting for it
 * until `until`, a moment of lq_now_millis(). Takes what has already arrived
 * even after that. The first time that the connection's stop says true, it ends
 * the wait; later waits last until `until`. LQ_OK; LQ_LOST, with an error, when
 * the connection is gone: messages without an outcome may be in their queues
 * all the same; LQ_NOMEM.
 */
enum lq_status lq_publisher_next(struct lq_publisher *publisher, uint64_t until,
                                 struct lq_publisher_event *out) LQ_CHECK;

#endif
