#include "broker/amqp/carrier.h"

#include "broker/amqp/amqp.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"

#include <inttypes.h>
#include <stdlib.h>

#define SLICE_MILLIS 50          /* how soon a stop is noticed */
#define STOP_TIMEOUT_MILLIS 5000 /* for an answer when told to stop */
#define TALK_MOST 200 /* alarms and their ends with nothing in between */

/* The connection is of no more use. */
static enum lq_status lose(struct lq_carrier *carrier, enum lq_status status)
{
    carrier->link->open = false;
    return status;
}

/* Reports what a status of rabbitmq-c means, if it is a failure. */
static enum lq_status carrier_status(struct lq_carrier *carrier, int result)
{
    return result == AMQP_STATUS_OK
               ? LQ_OK
               : lose(carrier, lq_amqp_status(carrier->link, result));
}

enum lq_status lq_carrier_confused(struct lq_carrier *carrier)
{
    return carrier_status(carrier, AMQP_STATUS_WRONG_METHOD);
}

enum lq_status lq_carrier_open(struct lq_carrier *carrier,
                               const struct lq_connection *connection,
                               struct lq_diags *diags)
{
    const enum lq_status status =
        lq_amqp_open_carrier(connection, diags, &carrier->link);

    /* a barrier has used the same channel */
    carrier->channel_open =
        status == LQ_OK && carrier->link->channels[0].state == LQ_CHANNEL_OPEN;
    return status;
}

enum lq_status lq_carrier_put(struct lq_carrier *carrier,
                              amqp_method_number_t id, void *method)
{
    return carrier_status(
        carrier, lq_amqp_put(carrier->link, LQ_CARRIER_CHANNEL, id, method));
}

/* Hands out a message all of which is there. */
static enum lq_status hand_out(struct lq_carrier *carrier,
                               struct lq_carried *out)
{
    const struct lq_parcel *const parcel = &carrier->parcel;
    const amqp_bytes_t arguments = {.len = parcel->arguments_length,
                                    .bytes = parcel->bytes};
    int result = AMQP_STATUS_OK;

    out->method.id = parcel->method;
    result = lq_amqp_decode(carrier->link, arguments, &out->method);
    if (result != AMQP_STATUS_OK) {
        return carrier_status(carrier, result);
    }
    out->message = lq_parcel_message(parcel);
    if (parcel->method == AMQP_BASIC_DELIVER_METHOD) {
        const amqp_basic_deliver_t *const deliver = out->method.decoded;

        out->kind = LQ_CARRIED_DELIVERY;
        out->message.exchange = lq_amqp_bytes(deliver->exchange);
        out->message.routing_key = lq_amqp_bytes(deliver->routing_key);
        carrier->last_tag = deliver->delivery_tag;
    } else {
        const amqp_basic_return_t *const returned = out->method.decoded;

        out->kind = LQ_CARRIED_RETURN;
        out->message.exchange = lq_amqp_bytes(returned->exchange);
        out->message.routing_key = lq_amqp_bytes(returned->routing_key);
    }
    return LQ_OK;
}

/* Alarms come and go, but not for ever with nothing in between. */
static enum lq_status take_alarm(struct lq_carrier *carrier, bool blocked,
                                 struct lq_carried *out)
{
    struct lq_link *const link = carrier->link;

    if (++link->talk > TALK_MOST) {
        return lose(carrier,
                    lq_amqp_fail(link, LQ_LOST,
                                 "the peer said %d times that it is blocked or "
                                 "no longer is, and nothing else meanwhile",
                                 TALK_MOST));
    }
    if (link->blocked != blocked) {
        link->blocked = blocked;
        out->kind = LQ_CARRIED_BLOCKED;
    }
    return LQ_OK;
}

static enum lq_status take_frame(struct lq_carrier *carrier,
                                 const struct lq_incoming *in,
                                 struct lq_carried *out)
{
    struct lq_parcel *const parcel = &carrier->parcel;
    const amqp_method_number_t id = in->method.id;
    const bool is_ours = in->frame.channel == LQ_CARRIER_CHANNEL;
    enum lq_status status = LQ_OK;

    if (in->frame.type != LQ_FRAME_METHOD) {
        status =
            carrier_status(carrier, is_ours ? lq_parcel_add(parcel, &in->frame)
                                            : AMQP_STATUS_BAD_AMQP_DATA);
        return status == LQ_OK && parcel->state == LQ_PARCEL_WHOLE
                   ? hand_out(carrier, out)
                   : status;
    }
    out->method = in->method;
    if (id == AMQP_CONNECTION_CLOSE_METHOD) {
        status = lq_amqp_closed(carrier->link, in->method.decoded);
        (void)lq_amqp_send(carrier->link, 0, AMQP_CONNECTION_CLOSE_OK_METHOD,
                           &(amqp_connection_close_ok_t){0});
        return lose(carrier, status);
    }
    if (id == AMQP_CONNECTION_BLOCKED_METHOD ||
        id == AMQP_CONNECTION_UNBLOCKED_METHOD) {
        return take_alarm(carrier, id == AMQP_CONNECTION_BLOCKED_METHOD, out);
    }
    if (!is_ours || (id == AMQP_CHANNEL_CLOSE_METHOD && carrier->opening)) {
        return lq_carrier_confused(carrier);
    }
    carrier->link->talk = 0;
    if (id == AMQP_CHANNEL_CLOSE_METHOD) {
        const amqp_channel_close_t *const close = in->method.decoded;

        /* nothing on the channel is held or awaited any more */
        carrier->channel_open = carrier->closing = false;
        parcel->state = LQ_PARCEL_WHOLE;
        carrier->closed =
            lq_amqp_denial(carrier->link, close->reply_code, close->reply_text);
        out->kind = LQ_CARRIED_CLOSED;
        return lq_carrier_put(carrier, AMQP_CHANNEL_CLOSE_OK_METHOD,
                              &(amqp_channel_close_ok_t){0});
    }
    if (id == AMQP_CHANNEL_CLOSE_OK_METHOD &&
        (!carrier->channel_open || carrier->opening)) {
        /* the close was not awaited, or both sides closed at the same time */
        carrier->closing = false;
        return LQ_OK;
    }
    if (id == AMQP_CHANNEL_OPEN_OK_METHOD && carrier->opening) {
        carrier->opening = false;
        return LQ_OK;
    }
    if (parcel->state != LQ_PARCEL_WHOLE) {
        return carrier_status(carrier, AMQP_STATUS_BAD_AMQP_DATA);
    }
    if (id == AMQP_BASIC_DELIVER_METHOD || id == AMQP_BASIC_RETURN_METHOD) {
        return carrier_status(carrier, lq_parcel_begin(parcel, &in->frame));
    }
    carrier->cancelled |= id == AMQP_BASIC_CANCEL_METHOD;
    out->kind = LQ_CARRIED_METHOD;
    return LQ_OK;
}

void lq_carrier_heartbeat(struct lq_carrier *carrier)
{
    if (carrier->link->open) {
        (void)lq_amqp_flush(carrier->link);
    }
    lq_amqp_keep_alive(carrier->link->connection.links);
}

/* Whether there is still time, now that nothing is left to be read. */
static enum lq_status check_time(struct lq_carrier *carrier)
{
    struct lq_link *const link = carrier->link;
    const uint64_t silence = 2 * link->heartbeat_millis;
    const uint64_t now = lq_now_millis();

    if (now >= link->deadline) {
        return lose(carrier, lq_amqp_late(link, "not done",
                                          link->connection.timeout_millis,
                                          ", the time for the whole run"));
    }
    if (silence > 0 && now - link->heard >= silence) {
        return lose(carrier, lq_amqp_fail(link, LQ_LOST,
                                          "the broker was silent for %" PRIu64
                                          " s, two heartbeats",
                                          silence / 1000));
    }
    return LQ_OK;
}

/*
 * Writes and takes what can be at once. With nothing taken, `events` are what
 * to poll for; 0: nothing, since more may have come in already.
 */
static enum lq_status exchange(struct lq_carrier *carrier,
                               struct lq_carried *out, short *events)
{
    const short to_write = lq_amqp_flush(carrier->link);
    enum lq_status status = LQ_OK;

    lq_amqp_keep_alive(carrier->link->connection.links);
    while (status == LQ_OK && out->kind == LQ_CARRIED_NOTHING) {
        struct lq_incoming in = {0};
        const int result = lq_amqp_take(carrier->link, &in, events);

        if (result == AMQP_STATUS_TIMEOUT && !*events) {
            break;
        }
        if (result == AMQP_STATUS_TIMEOUT) {
            *events = (short)(*events | to_write);
            return carrier_status(carrier, carrier->link->output.error);
        }
        status = result == AMQP_STATUS_OK ? take_frame(carrier, &in, out)
                                          : carrier_status(carrier, result);
    }
    return status;
}

/* Takes what comes in until `until`, or until a stop if that is to count. */
static enum lq_status advance(struct lq_carrier *carrier, uint64_t until,
                              bool heeds_stop, struct lq_carried *out)
{
    enum lq_status status = carrier->link->open ? LQ_OK : LQ_LOST;

    *out = (struct lq_carried){.kind = LQ_CARRIED_NOTHING};
    while (status == LQ_OK) {
        short events = 0;
        uint64_t left = 0;

        status = exchange(carrier, out, &events);
        if (status != LQ_OK || out->kind != LQ_CARRIED_NOTHING) {
            break;
        }
        status = check_time(carrier);
        left = lq_millis_until(until);
        if (status != LQ_OK || left == 0) {
            break;
        }
        if (heeds_stop && lq_amqp_is_stopped(carrier->link) &&
            !carrier->stopped) {
            carrier->stopped = true;
            break;
        }
        if (events) {
            status = carrier_status(carrier,
                                    lq_amqp_await(carrier->link, events,
                                                  lq_min(left, SLICE_MILLIS)));
        }
    }
    return status;
}

enum lq_status lq_carrier_next(struct lq_carrier *carrier, uint64_t until,
                               struct lq_carried *out)
{
    return advance(carrier, until, true, out);
}

/* The waiting half of lq_carrier_ask(). */
static enum lq_status await_answer(struct lq_carrier *carrier,
                                   amqp_method_number_t id, const char *about,
                                   struct lq_answer *answer)
{
    struct lq_link *const link = carrier->link;
    const uint64_t asked = lq_now_millis();
    uint64_t stopped = LQ_NEVER;
    enum lq_status status = LQ_OK;

    answer->kind = LQ_UNKNOWN;
    while (status == LQ_OK) {
        struct lq_carried in;
        uint64_t now = 0;

        status = advance(carrier, lq_now_millis() + SLICE_MILLIS, false, &in);
        if (status != LQ_OK) {
            break;
        }
        if (in.kind == LQ_CARRIED_CLOSED) {
            *answer = carrier->closed;
            break;
        }
        if (in.kind == LQ_CARRIED_METHOD && in.method.id == id + 1) {
            answer->kind = LQ_DONE;
            carrier->reply = in.method.decoded;
            break;
        }
        if (in.kind == LQ_CARRIED_RETURN ||
            (in.kind == LQ_CARRIED_METHOD &&
             in.method.id != AMQP_BASIC_CANCEL_METHOD)) {
            return lq_carrier_confused(carrier);
        }
        carrier->surplus += in.kind == LQ_CARRIED_DELIVERY;
        now = lq_now_millis();
        if (stopped == LQ_NEVER && lq_amqp_is_stopped(link)) {
            stopped = now;
        }
        /* on a slow link, the answer may be queued behind deliveries */
        if (now - lq_max(link->content_at, asked) >=
            link->connection.answer_timeout_millis) {
            return lose(carrier, lq_amqp_unanswered(link, about));
        }
        if (stopped != LQ_NEVER && now - stopped >= STOP_TIMEOUT_MILLIS) {
            return lose(carrier,
                        lq_amqp_late(link, "told to stop, and no answer",
                                     STOP_TIMEOUT_MILLIS, ""));
        }
    }
    return status;
}

enum lq_status lq_carrier_open_channel(struct lq_carrier *carrier)
{
    struct lq_answer answer = {.kind = LQ_UNSENT};
    enum lq_status status = lq_carrier_put(carrier, AMQP_CHANNEL_OPEN_METHOD,
                                           &(amqp_channel_open_t){0});

    if (status == LQ_OK) {
        status = await_answer(carrier, AMQP_CHANNEL_OPEN_METHOD,
                              " about a channel", &answer);
    }
    carrier->channel_open = answer.kind == LQ_DONE;
    return status == LQ_OK && !carrier->channel_open
               ? lq_carrier_confused(carrier)
               : status;
}

/* The broker takes no channel.open before it has answered the last close. */
static enum lq_status send_open(struct lq_carrier *carrier)
{
    struct lq_answer answer;
    enum lq_status status = LQ_OK;

    carrier->channel_open = true;
    if (carrier->closing) {
        status = await_answer(carrier, AMQP_CHANNEL_CLOSE_METHOD,
                              " about a channel", &answer);
        carrier->surplus = 0; /* closing has requeued them */
    }
    carrier->channel_open = carrier->opening = true;
    carrier->closing = carrier->cancelled = false;
    carrier->last_tag = 0;
    return status == LQ_OK ? lq_carrier_put(carrier, AMQP_CHANNEL_OPEN_METHOD,
                                            &(amqp_channel_open_t){0})
                           : status;
}

enum lq_status lq_carrier_send(struct lq_carrier *carrier,
                               amqp_method_number_t id, void *method)
{
    enum lq_status status = carrier->link->open ? LQ_OK : LQ_LOST;

    if (status == LQ_OK && !carrier->channel_open) {
        status = send_open(carrier);
    }
    return status == LQ_OK ? lq_carrier_put(carrier, id, method) : status;
}

enum lq_status lq_carrier_leave(struct lq_carrier *carrier)
{
    amqp_channel_close_t method = {.reply_code = AMQP_REPLY_SUCCESS};

    if (!carrier->link->open || !carrier->channel_open) {
        return carrier->link->open ? LQ_OK : LQ_LOST;
    }
    const enum lq_status status =
        lq_carrier_put(carrier, AMQP_CHANNEL_CLOSE_METHOD, &method);

    carrier->channel_open = false;
    carrier->closing = true;
    carrier->closed = (struct lq_answer){.kind = LQ_DONE};
    (void)lq_amqp_flush(carrier->link);
    return status;
}

enum lq_status lq_carrier_ask(struct lq_carrier *carrier,
                              amqp_method_number_t id, void *method,
                              const char *about, struct lq_answer *answer)
{
    enum lq_status status = carrier->link->open ? LQ_OK : LQ_LOST;

    *answer = (struct lq_answer){.kind = LQ_UNSENT};
    if (status == LQ_OK && method) {
        status = lq_carrier_send(carrier, id, method);
    }
    return status == LQ_OK ? await_answer(carrier, id, about, answer) : status;
}

void lq_carrier_close(struct lq_carrier *carrier)
{
    struct lq_link *const link = carrier->link;

    if (link) {
        lq_amqp_close(&link->broker);
    }
    free(carrier->parcel.bytes);
    carrier->parcel.bytes = NULL;
}
