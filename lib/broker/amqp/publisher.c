#include "broker/amqp/publisher.h"

#include "broker/amqp/carrier.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#define OUTPUT_MOST ((size_t)4 * 1024 * 1024) /* bytes still to be written */
#define SLOTS_LEAST 256                       /* a power of two */
#define HEARTBEAT_BYTES 128                   /* at most, with TLS */
#define REUSE_MILLIS 2000 /* of silence; far less than a heartbeat timeout */

enum fate { IN_FLIGHT, CONFIRMED, NACKED, REPORTED };

/* What has become of a message. */
struct slot {
    struct lq_print print;
    enum fate fate;
    bool doubtful;
    const struct lq_answer *returned; /* why; NULL: it was not */
};

struct lq_publisher {
    struct lq_carrier carrier;
    /* Message n has slots[n % capacity], from `oldest` to before `next`. */
    struct slot *slots;
    size_t capacity; /* a power of two */
    uint64_t oldest; /* the first whose outcome is not reported */
    uint64_t next;
    uint64_t earlier;               /* messages before lq_publisher_reuse() */
    size_t in_flight;               /* messages whose outcome is not reported */
    size_t unreported;              /* those among them that have one */
    const struct lq_answer *reason; /* of the last return */
    bool blocked;                   /* as last reported */
    const char *alarm;              /* the reason of the last one */
    uint64_t active_at;
    size_t unsent; /* bytes, when that was last updated */
};

enum lq_status lq_publisher_open(const struct lq_connection *connection,
                                 struct lq_diags *diags,
                                 struct lq_publisher **out)
{
    struct lq_publisher *const publisher =
        lq_alloc(diags->lasting, sizeof(*publisher));
    struct lq_answer answer;
    enum lq_status status = LQ_NOMEM;

    if (publisher) {
        publisher->oldest = 1;
        publisher->next = 1;
        publisher->active_at = lq_now_millis();
        status = lq_carrier_open(&publisher->carrier, connection, diags);
    }
    if (status == LQ_OK) {
        status = lq_carrier_ask(&publisher->carrier, AMQP_CONFIRM_SELECT_METHOD,
                                &(amqp_confirm_select_t){0}, " about confirms",
                                &answer);
    }
    if (status == LQ_OK && answer.kind != LQ_DONE) {
        status = lq_amqp_fail(publisher->carrier.link, LQ_REFUSED,
                              "the broker confirms nothing: %s (%d)",
                              answer.shown, answer.code);
    }
    if (status == LQ_OK) {
        *out = publisher;
    } else {
        lq_publisher_close(publisher);
    }
    return status;
}

void lq_publisher_close(struct lq_publisher *publisher)
{
    if (publisher) {
        lq_carrier_close(&publisher->carrier);
        free(publisher->slots);
        publisher->slots = NULL;
    }
}

bool lq_publisher_reuse(struct lq_publisher *publisher)
{
    publisher->earlier = publisher->next - 1;
    return publisher->in_flight == 0 && publisher->carrier.channel_open &&
           !publisher->carrier.link->blocked &&
           lq_now_millis() < publisher->active_at + REUSE_MILLIS;
}

static struct slot *slot(const struct lq_publisher *publisher, uint64_t number)
{
    return &publisher->slots[number & (publisher->capacity - 1)];
}

size_t lq_publisher_in_flight(const struct lq_publisher *publisher)
{
    return publisher->in_flight;
}

uint64_t lq_publisher_active_at(const struct lq_publisher *publisher)
{
    return lq_max(publisher->carrier.link->content_at, publisher->active_at);
}

/* The socket's buffer counts too: it may hold minutes of a slow link. */
static void note_progress(struct lq_publisher *publisher)
{
    const struct lq_carrier *const carrier = &publisher->carrier;
    size_t unsent = carrier->link->output.end - carrier->link->output.start;
    int queued = 0;

#ifdef TIOCOUTQ
    (void)ioctl(carrier->link->fd, TIOCOUTQ, &queued);
#endif
    unsent += (size_t)queued;
    if (unsent + HEARTBEAT_BYTES < publisher->unsent) {
        publisher->active_at = lq_now_millis();
    }
    publisher->unsent = unsent;
}

uint64_t lq_size_limit_in(const char *reply)
{
    static const char before[] = "max size ";
    const char *const at = reply && strstr(reply, "- message size ")
                               ? strstr(reply, before)
                               : NULL;

    return at ? strtoull(at + strlen(before), NULL, 10) : UINT64_MAX;
}

/* Makes room for one more slot. */
static bool grow_slots(struct lq_publisher *publisher)
{
    const size_t capacity =
        publisher->capacity ? publisher->capacity * 2 : SLOTS_LEAST;
    struct slot *larger = NULL;

    if (publisher->next - publisher->oldest < publisher->capacity) {
        return true;
    }
    larger = calloc(capacity, sizeof(*larger));
    if (!larger) {
        return false;
    }
    for (uint64_t n = publisher->oldest; n < publisher->next; ++n) {
        larger[n & (capacity - 1)] = *slot(publisher, n);
    }
    free(publisher->slots);
    publisher->slots = larger;
    publisher->capacity = capacity;
    return true;
}

/* Adds the message to what is to be written. */
static enum lq_status take_message(struct lq_publisher *publisher,
                                   const struct lq_message *message)
{
    struct lq_output *const output = &publisher->carrier.link->output;
    const size_t most = publisher->carrier.link->frame_max;
    uint8_t *at = NULL;

    if (!lq_publish_fits(message, most)) {
        return lq_amqp_fail(
            publisher->carrier.link, LQ_INVALID,
            "a message cannot be published: its properties have "
            "%zu bytes, its body %zu, and its exchange and key "
            "%zu and %zu; a frame takes %zu bytes",
            message->properties.length, message->body.length,
            message->exchange.length, message->routing_key.length, most);
    }
    at = lq_output_reserve(output, lq_publish_size(message, most));
    if (!at || !grow_slots(publisher)) {
        return LQ_NOMEM;
    }
    lq_publish_write(message, LQ_CARRIER_CHANNEL, most, at);
    output->end += lq_publish_size(message, most);
    *slot(publisher, publisher->next) =
        (struct slot){.print = lq_print_of(message)};
    ++publisher->next;
    ++publisher->in_flight;
    return LQ_OK;
}

enum lq_status lq_publisher_send(struct lq_publisher *publisher,
                                 const struct lq_message *messages,
                                 size_t count, size_t *taken)
{
    struct lq_carrier *const carrier = &publisher->carrier;
    enum lq_status status = LQ_OK;

    *taken = 0;
    if (!carrier->link->open) {
        return LQ_LOST;
    }
    if (!carrier->channel_open) {
        return LQ_REFUSED;
    }
    while (status == LQ_OK && *taken < count && !carrier->link->blocked &&
           carrier->link->output.end - carrier->link->output.start <
               OUTPUT_MOST) {
        status = take_message(publisher, &messages[*taken]);
        *taken += status == LQ_OK;
    }
    if (*taken > 0) {
        publisher->active_at = lq_now_millis();
    }
    (void)lq_amqp_flush(carrier->link);
    return status;
}

enum lq_status lq_publisher_catch_up(struct lq_publisher *publisher,
                                     const struct lq_binding *barrier)
{
    struct lq_carrier *const carrier = &publisher->carrier;
    amqp_queue_unbind_t method = lq_unbind_method(barrier);

    if (!carrier->link->open) {
        return LQ_LOST;
    }
    /* a channel serves its methods in order */
    return carrier->channel_open
               ? lq_carrier_put(carrier, AMQP_QUEUE_UNBIND_METHOD, &method)
               : LQ_OK;
}

/* Whether the message may be the one that came back. */
static bool may_be_it(const struct slot *slot, struct lq_print print,
                      bool properties)
{
    return slot->fate == IN_FLIGHT && !slot->returned &&
           slot->print.content == print.content &&
           (!properties || slot->print.properties == print.properties);
}

/* How many may be the one that came back, and the last of them. */
static size_t count_candidates(const struct lq_publisher *publisher,
                               struct lq_print print, bool properties,
                               struct slot **last)
{
    size_t count = 0;

    for (uint64_t n = publisher->oldest; n < publisher->next; ++n) {
        if (may_be_it(slot(publisher, n), print, properties)) {
            *last = slot(publisher, n);
            ++count;
        }
    }
    return count;
}

/*
 * Finds the message that came back. Nothing but its content tells which one it
 * is: any of several that are alike, or all if it is like none, are doubtful.
 */
static void trace_return(struct lq_publisher *publisher, struct lq_print print)
{
    struct slot *found = NULL;
    const size_t alike = count_candidates(publisher, print, false, &found);

    if (alike == 1 || count_candidates(publisher, print, true, &found) == 1) {
        found->returned = publisher->reason;
        return;
    }
    for (uint64_t n = publisher->oldest; n < publisher->next; ++n) {
        struct slot *const at = slot(publisher, n);

        at->doubtful |=
            alike == 0 ? at->fate == IN_FLIGHT : may_be_it(at, print, false);
    }
}

/* Notes why messages come back; a reason is kept only once in a row. */
static enum lq_status note_reason(struct lq_publisher *publisher,
                                  const amqp_basic_return_t *returned)
{
    const struct lq_link *const link = publisher->carrier.link;
    const struct lq_answer *const last = publisher->reason;
    struct lq_answer *reason = NULL;

    if (last && last->code == returned->reply_code &&
        lq_bytes_equal(lq_bytes_of(last->text),
                       lq_amqp_bytes(returned->reply_text))) {
        return LQ_OK;
    }
    reason = lq_alloc(link->diags->lasting, sizeof(*reason));
    if (!reason) {
        return LQ_NOMEM;
    }
    *reason = lq_amqp_denial(link, returned->reply_code, returned->reply_text);
    publisher->reason = reason;
    return LQ_OK;
}

/* Takes basic.ack or basic.nack: of one message, or of all up to it. */
static enum lq_status take_settlement(struct lq_publisher *publisher,
                                      uint64_t tag, bool multiple,
                                      enum fate fate)
{
    uint64_t first = 0;
    uint64_t last = 0;

    if (tag >= publisher->next || (tag == 0 && !multiple)) {
        return lq_carrier_confused(&publisher->carrier);
    }
    publisher->active_at = publisher->carrier.link->heard;
    last = tag > 0 ? tag : publisher->next - 1;
    first = multiple ? publisher->oldest : last;
    for (uint64_t n = first; n <= last; ++n) {
        if (n >= publisher->oldest && slot(publisher, n)->fate == IN_FLIGHT) {
            slot(publisher, n)->fate = fate;
            ++publisher->unreported;
        }
    }
    return LQ_OK;
}

static enum lq_status take(struct lq_publisher *publisher,
                           const struct lq_carried *in)
{
    const amqp_basic_ack_t *const ack = in->method.decoded;
    const amqp_basic_nack_t *const nack = in->method.decoded;
    const amqp_connection_blocked_t *const alarm = in->method.decoded;
    const struct lq_link *const link = publisher->carrier.link;
    enum lq_status status = LQ_OK;

    switch (in->kind) {
    case LQ_CARRIED_METHOD:
        if (in->method.id == AMQP_QUEUE_UNBIND_OK_METHOD) {
            return LQ_OK; /* of a barrier */
        }
        if (in->method.id == AMQP_BASIC_ACK_METHOD) {
            return take_settlement(publisher, ack->delivery_tag, ack->multiple,
                                   CONFIRMED);
        }
        return in->method.id == AMQP_BASIC_NACK_METHOD
                   ? take_settlement(publisher, nack->delivery_tag,
                                     nack->multiple, NACKED)
                   : lq_carrier_confused(&publisher->carrier);
    case LQ_CARRIED_RETURN:
        status = note_reason(publisher, in->method.decoded);
        trace_return(publisher, lq_print_of(&in->message));
        return status;
    case LQ_CARRIED_BLOCKED:
        if (link->blocked) {
            publisher->alarm = lq_diags_shown(link->diags, alarm->reason.bytes,
                                              alarm->reason.len);
        }
        return LQ_OK;
    case LQ_CARRIED_DELIVERY:
        return lq_carrier_confused(&publisher->carrier);
    case LQ_CARRIED_NOTHING:
    case LQ_CARRIED_CLOSED:
        break;
    }
    return LQ_OK;
}

/* What a settled message is reported as. */
static enum lq_publisher_event_kind outcome(const struct slot *slot)
{
    if (slot->fate == NACKED) {
        return LQ_NACKED;
    }
    if (slot->returned) {
        return LQ_RETURNED;
    }
    return slot->doubtful ? LQ_DOUBTFUL : LQ_CONFIRMED;
}

static bool is_unreported(const struct slot *slot)
{
    return slot->fate == CONFIRMED || slot->fate == NACKED;
}

static void tell_reason(const struct lq_answer *reason,
                        struct lq_publisher_event *out)
{
    out->code = reason->code;
    out->text = reason->text;
    out->shown = reason->shown;
}

/* Tells the outcome of the first messages that have one, and the same one. */
static void tell_outcome(struct lq_publisher *publisher,
                         struct lq_publisher_event *out)
{
    uint64_t n = publisher->oldest;
    const struct lq_answer *why = NULL;

    while (!is_unreported(slot(publisher, n))) {
        ++n;
    }
    out->kind = outcome(slot(publisher, n));
    out->first = n - publisher->earlier;
    why = slot(publisher, n)->returned;
    if (out->kind == LQ_RETURNED || out->kind == LQ_DOUBTFUL) {
        tell_reason(why ? why : publisher->reason, out);
    }
    while (n < publisher->next && is_unreported(slot(publisher, n)) &&
           outcome(slot(publisher, n)) == out->kind &&
           slot(publisher, n)->returned == why) {
        slot(publisher, n++)->fate = REPORTED;
        --publisher->unreported;
        --publisher->in_flight;
    }
    out->last = n - 1 - publisher->earlier;
    while (publisher->oldest < publisher->next &&
           slot(publisher, publisher->oldest)->fate == REPORTED) {
        ++publisher->oldest;
    }
}

/* Tells what is known already; false when that is nothing. */
static bool tell(struct lq_publisher *publisher, struct lq_publisher_event *out)
{
    const struct lq_carrier *const carrier = &publisher->carrier;

    if (publisher->unreported > 0) {
        tell_outcome(publisher, out);
        return true;
    }
    if (publisher->blocked != carrier->link->blocked) {
        publisher->blocked = carrier->link->blocked;
        out->kind = publisher->blocked ? LQ_BLOCKED : LQ_UNBLOCKED;
        out->text = publisher->blocked ? publisher->alarm : NULL;
        out->shown = out->text;
        return true;
    }
    if (!carrier->channel_open) {
        out->kind = LQ_PUBLISHER_CLOSED;
        tell_reason(&carrier->closed, out);
        return true;
    }
    return false;
}

enum lq_status lq_publisher_next(struct lq_publisher *publisher, uint64_t until,
                                 struct lq_publisher_event *out)
{
    enum lq_status status = LQ_OK;
    struct lq_carried in;

    *out = (struct lq_publisher_event){.kind = LQ_NO_EVENT};
    do {
        if (tell(publisher, out)) {
            return LQ_OK;
        }
        status = lq_carrier_next(&publisher->carrier, until, &in);
        if (status == LQ_OK) {
            status = take(publisher, &in);
        }
    } while (status == LQ_OK && in.kind != LQ_CARRIED_NOTHING);
    if (status == LQ_OK && publisher->in_flight > 0) {
        note_progress(publisher);
    }
    return status;
}
