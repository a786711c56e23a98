/* A link that carries messages on one channel: what both directions share. */
#ifndef LQ_BROKER_AMQP_CARRIER_H
#define LQ_BROKER_AMQP_CARRIER_H

#include "broker/amqp/link.h"
#include "core/model/message.h"

#define LQ_CARRIER_CHANNEL 1

/* carrier_io.c: what comes in */

enum lq_parcel_state {
    LQ_PARCEL_WHOLE, /* no message is coming in */
    LQ_PARCEL_BEGUN, /* its method has come */
    LQ_PARCEL_HEADED /* its header, too */
};

/* The message that is coming in, or that came in last. It starts as zeros. */
struct lq_parcel {
    enum lq_parcel_state state;
    uint32_t method;
    /* the method's arguments, the properties and the body, as far as come */
    uint8_t *bytes;
    size_t room;
    size_t length;
    size_t arguments_length;
    size_t properties_length;
    size_t body_length;
};

/* Begins with basic.deliver or basic.return. Returns an AMQP_STATUS. */
int lq_parcel_begin(struct lq_parcel *parcel,
                    const struct lq_frame *frame) LQ_CHECK;

/* Adds a header or body. Returns an AMQP_STATUS. */
int lq_parcel_add(struct lq_parcel *parcel,
                  const struct lq_frame *frame) LQ_CHECK;

/* The properties and the body; valid until another message begins. */
struct lq_message lq_parcel_message(const struct lq_parcel *parcel);

/* carrier.c */

struct lq_carrier {
    struct lq_link *link;
    bool channel_open;
    bool opening; /* channel.open is sent, and not answered */
    bool closing; /* the same for the channel.close of lq_carrier_leave() */
    struct lq_answer closed; /* why the channel is not, if the broker did it */
    struct lq_parcel parcel;
    const void *reply; /* of lq_carrier_ask(); valid until the next call */
    uint64_t last_tag; /* of the deliveries on this channel; 0: none */
    size_t surplus;    /* deliveries that came in while something was asked */
    bool cancelled;    /* by the broker */
    bool stopped;      /* a stop has ended a wait */
};

enum lq_carried_kind {
    LQ_CARRIED_NOTHING,
    LQ_CARRIED_METHOD,
    LQ_CARRIED_DELIVERY,
    LQ_CARRIED_RETURN,
    LQ_CARRIED_BLOCKED, /* link->blocked tells whether it is or was */
    LQ_CARRIED_CLOSED   /* the channel */
};

/* What came in; everything is valid until the next call. */
struct lq_carried {
    enum lq_carried_kind kind;
    amqp_method_t method;
    struct lq_message message; /* delivered or returned */
};

/* Connects. As lq_amqp_open(). */
enum lq_status lq_carrier_open(struct lq_carrier *carrier,
                               const struct lq_connection *connection,
                               struct lq_diags *diags) LQ_CHECK;

/* Says goodbye if the peer takes all there is to write, and hangs up. */
void lq_carrier_close(struct lq_carrier *carrier);

/* Adds a method to what is to be written. */
enum lq_status lq_carrier_put(struct lq_carrier *carrier,
                              amqp_method_number_t id, void *method) LQ_CHECK;

/*
 * Takes what comes in next, waiting for it until `until`, and writes and keeps
 * the connection alive meanwhile. Only the first stop ends a wait.
 */
enum lq_status lq_carrier_next(struct lq_carrier *carrier, uint64_t until,
                               struct lq_carried *out) LQ_CHECK;

/* Writes what is pending, and the heartbeats that are due, without reading. */
void lq_carrier_heartbeat(struct lq_carrier *carrier);

/* Opens the first channel, and waits for the answer. */
enum lq_status lq_carrier_open_channel(struct lq_carrier *carrier) LQ_CHECK;

/* As lq_carrier_put(), behind a channel.open unless the channel is open. */
enum lq_status lq_carrier_send(struct lq_carrier *carrier,
                               amqp_method_number_t id, void *method) LQ_CHECK;

/* Closes the channel, if open. Only the next channel waits for the answer. */
enum lq_status lq_carrier_leave(struct lq_carrier *carrier) LQ_CHECK;

/*
 * Sends a method as lq_carrier_send() does (NULL: it has been sent already) and
 * waits for its answer, which is the method `id` + 1. `about` is as
 * " about queue 'x'". The answer's arguments are then in `carrier->reply`.
 */
enum lq_status lq_carrier_ask(struct lq_carrier *carrier,
                              amqp_method_number_t id, void *method,
                              const char *about,
                              struct lq_answer *answer) LQ_CHECK;

/* The peer sent what it must not. LQ_LOST or LQ_NOMEM. */
enum lq_status lq_carrier_confused(struct lq_carrier *carrier) LQ_CHECK;

#endif
