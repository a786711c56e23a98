#include "base/clock.h"

#include "base/text.h"
#include "broker/amqp/arguments.h"
#include "broker/amqp/link.h"
#include "broker/broker.h"

#include <string.h>

/* After this wait for a quorum queue's leader, the broker counts 0. */
#define COUNT_TIMEOUT_MILLIS 250

static amqp_bytes_t bytes_of(const char *text)
{
    return amqp_cstring_bytes(text);
}

/*
 * The argument that keeps a declaration from creating anything. Only streams
 * compare it, so they cannot be compared this way.
 */
static const struct lq_argument queue_barrier = {LQ_QUEUE_BARRIER, LQ_INT64,
                                                 NULL, -1};

/* The same for exchanges, which compare it last. */
static const struct lq_argument exchange_barrier = {LQ_EXCHANGE_BARRIER,
                                                    LQ_INT64, NULL, 0};

static int send_queue(struct lq_link *link, amqp_channel_t channel,
                      const struct lq_queue *queue, bool creates, bool quiet)
{
    amqp_queue_declare_t method = {
        .queue = bytes_of(queue->name),
        .durable = queue->durable,
        .auto_delete = queue->auto_delete,
        .nowait = quiet,
    };

    if (!lq_amqp_arguments(link, queue->arguments, queue->argument_count,
                           creates ? NULL : &queue_barrier,
                           &method.arguments)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    return amqp_send_method(link->state, channel, AMQP_QUEUE_DECLARE_METHOD,
                            &method);
}

static int send_exchange(struct lq_link *link, amqp_channel_t channel,
                         const struct lq_exchange *exchange,
                         enum lq_request_kind kind)
{
    amqp_exchange_declare_t method = {
        .exchange = bytes_of(exchange->name),
        .type = bytes_of(lq_exchange_type(exchange)),
        .passive = kind == LQ_CHECK_EXCHANGE,
        .durable = !exchange->transient,
        .auto_delete = exchange->auto_delete || exchange->for_replay,
        .internal = exchange->internal,
    };

    if (!lq_amqp_arguments(link, exchange->arguments, exchange->argument_count,
                           kind == LQ_COMPARE_EXCHANGE ? &exchange_barrier
                                                       : NULL,
                           &method.arguments)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    return amqp_send_method(link->state, channel, AMQP_EXCHANGE_DECLARE_METHOD,
                            &method);
}

static int send_check(struct lq_link *link, amqp_channel_t channel,
                      const struct lq_queue *queue)
{
    amqp_queue_declare_t method = {
        .queue = bytes_of(queue->name),
        .passive = true,
    };

    return amqp_send_method(link->state, channel, AMQP_QUEUE_DECLARE_METHOD,
                            &method);
}

static int send_bind(struct lq_link *link, amqp_channel_t channel,
                     const struct lq_binding *binding, bool quiet)
{
    amqp_queue_bind_t method = {
        .queue = bytes_of(binding->destination),
        .exchange = bytes_of(binding->source),
        .routing_key = bytes_of(binding->routing_key),
        .nowait = quiet,
    };

    if (!lq_amqp_arguments(link, binding->arguments, binding->argument_count,
                           NULL, &method.arguments)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    return amqp_send_method(link->state, channel, AMQP_QUEUE_BIND_METHOD,
                            &method);
}

static int send_exchange_bind(struct lq_link *link, amqp_channel_t channel,
                              const struct lq_binding *binding, bool quiet)
{
    amqp_exchange_bind_t method = {
        .destination = bytes_of(binding->destination),
        .source = bytes_of(binding->source),
        .routing_key = bytes_of(binding->routing_key),
        .nowait = quiet,
    };

    if (!lq_amqp_arguments(link, binding->arguments, binding->argument_count,
                           NULL, &method.arguments)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    return amqp_send_method(link->state, channel, AMQP_EXCHANGE_BIND_METHOD,
                            &method);
}

static int send_unbind(struct lq_link *link, amqp_channel_t channel,
                       const struct lq_binding *binding)
{
    amqp_queue_unbind_t method = lq_unbind_method(binding);
    amqp_exchange_unbind_t between = {.destination = method.queue,
                                      .source = method.exchange,
                                      .routing_key = method.routing_key};

    if (!lq_amqp_arguments(link, binding->arguments, binding->argument_count,
                           NULL, &method.arguments)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    between.arguments = method.arguments;
    return binding->to_exchange
               ? amqp_send_method(link->state, channel,
                                  AMQP_EXCHANGE_UNBIND_METHOD, &between)
               : amqp_send_method(link->state, channel,
                                  AMQP_QUEUE_UNBIND_METHOD, &method);
}

static int send_queue_deletion(struct lq_link *link, amqp_channel_t channel,
                               const struct lq_queue *queue, bool idle)
{
    amqp_queue_delete_t method = {
        .queue = bytes_of(queue->name),
        .if_unused = idle,
        .if_empty = idle,
    };

    return amqp_send_method(link->state, channel, AMQP_QUEUE_DELETE_METHOD,
                            &method);
}

static int send_exchange_deletion(struct lq_link *link, amqp_channel_t channel,
                                  const struct lq_exchange *exchange)
{
    amqp_exchange_delete_t method = {
        .exchange = bytes_of(exchange->name),
    };

    return amqp_send_method(link->state, channel, AMQP_EXCHANGE_DELETE_METHOD,
                            &method);
}

bool lq_request_can_be_quiet(const struct lq_request *request)
{
    return request->kind == LQ_DECLARE_QUEUE ||
           request->kind == LQ_COMPARE_QUEUE || request->kind == LQ_BIND_QUEUE;
}

/* Sends a request. Returns an AMQP_STATUS. */
static int send_request(struct lq_link *link, amqp_channel_t channel,
                        const struct lq_request *request, bool quiet)
{
    switch (request->kind) {
    case LQ_DECLARE_EXCHANGE:
    case LQ_COMPARE_EXCHANGE:
    case LQ_CHECK_EXCHANGE:
        return send_exchange(link, channel, request->of.exchange,
                             request->kind);
    case LQ_DECLARE_QUEUE:
        return send_queue(link, channel, request->of.queue, true, quiet);
    case LQ_COMPARE_QUEUE:
        return send_queue(link, channel, request->of.queue, false, quiet);
    case LQ_CHECK_QUEUE:
        return send_check(link, channel, request->of.queue);
    case LQ_BIND_QUEUE:
        return request->of.binding->to_exchange
                   ? send_exchange_bind(link, channel, request->of.binding,
                                        quiet)
                   : send_bind(link, channel, request->of.binding, quiet);
    case LQ_UNBIND_QUEUE:
        return send_unbind(link, channel, request->of.binding);
    case LQ_DELETE_QUEUE:
        return send_queue_deletion(link, channel, request->of.queue, false);
    case LQ_DELETE_IDLE_QUEUE:
        return send_queue_deletion(link, channel, request->of.queue, true);
    case LQ_DELETE_EXCHANGE:
        return send_exchange_deletion(link, channel, request->of.exchange);
    }
    return AMQP_STATUS_INVALID_PARAMETER;
}

/* The method that grants such a request. */
static amqp_method_number_t reply_to(const struct lq_request *request)
{
    switch (request->kind) {
    case LQ_DECLARE_EXCHANGE:
    case LQ_CHECK_EXCHANGE:
    case LQ_COMPARE_EXCHANGE:
        return AMQP_EXCHANGE_DECLARE_OK_METHOD;
    case LQ_DECLARE_QUEUE:
    case LQ_CHECK_QUEUE:
    case LQ_COMPARE_QUEUE:
        return AMQP_QUEUE_DECLARE_OK_METHOD;
    case LQ_BIND_QUEUE:
        return request->of.binding->to_exchange ? AMQP_EXCHANGE_BIND_OK_METHOD
                                                : AMQP_QUEUE_BIND_OK_METHOD;
    case LQ_UNBIND_QUEUE:
        return request->of.binding->to_exchange ? AMQP_EXCHANGE_UNBIND_OK_METHOD
                                                : AMQP_QUEUE_UNBIND_OK_METHOD;
    case LQ_DELETE_QUEUE:
    case LQ_DELETE_IDLE_QUEUE:
        return AMQP_QUEUE_DELETE_OK_METHOD;
    case LQ_DELETE_EXCHANGE:
        return AMQP_EXCHANGE_DELETE_OK_METHOD;
    }
    return 0;
}

#define SHUT_MILLIS 30

enum lq_status lq_channel_reset(struct lq_channel *channel, size_t window,
                                size_t capacity, struct lq_arena *arena)
{
    if (capacity > channel->room) {
        channel->ring = lq_alloc_array(arena, capacity, sizeof(*channel->ring));
        channel->room = channel->ring ? capacity : 0;
    }
    channel->head = 0;
    channel->sent = 0;
    channel->tail = 0;
    channel->asked = 0;
    channel->doubt = 0;
    channel->window = window;
    channel->capacity = capacity;
    return channel->ring ? LQ_OK : LQ_NOMEM;
}

/*
 * A broker that limits channels may go on counting one for a moment after it
 * has closed it, and refuses a new one until then.
 */
static bool is_counted(const struct lq_link *link,
                       const struct lq_channel *channel)
{
    return link->limited && channel->state == LQ_CHANNEL_CLOSED &&
           lq_now_millis() - channel->shut < SHUT_MILLIS;
}

/* While it is in doubt which request was denied, nothing new is written. */
static bool may_send(const struct lq_flight *flight,
                     const struct lq_channel *channel)
{
    return channel->doubt > 0
               ? channel->sent < channel->doubt
               : flight->sending && !(flight->batch->writes && flight->doubts);
}

bool lq_channel_can_send(const struct lq_flight *flight,
                         const struct lq_channel *channel)
{
    return may_send(flight, channel) && !flight->link->blocked &&
           flight->in_flight < flight->max_in_flight &&
           channel->sent - channel->head < channel->window &&
           (channel->sent < channel->tail ||
            flight->next < flight->batch->count) &&
           !is_counted(flight->link, channel);
}

static size_t *slot(const struct lq_channel *channel, size_t position)
{
    return &channel->ring[position % channel->capacity];
}

static int open_channel(struct lq_link *link, struct lq_channel *channel)
{
    amqp_channel_open_t method = {.out_of_band = amqp_empty_bytes};

    channel->state = LQ_CHANNEL_OPENING;
    return amqp_send_method(link->state, channel->number,
                            AMQP_CHANNEL_OPEN_METHOD, &method);
}

enum lq_status lq_channel_send(struct lq_flight *flight,
                               struct lq_channel *channel)
{
    struct lq_link *const link = flight->link;
    int result = AMQP_STATUS_OK;
    size_t index = 0;

    if (channel->state == LQ_CHANNEL_CLOSED) {
        result = open_channel(link, channel);
    }
    if (channel->sent == channel->tail) {
        *slot(channel, channel->tail++) = flight->next;
        flight->next = lq_flight_unanswered(flight, flight->next + 1);
    }
    index = *slot(channel, channel->sent++);
    flight->batch->answers[index].sent_at = lq_now_millis();
    ++flight->in_flight;
    if (result == AMQP_STATUS_OK) {
        result =
            send_request(link, channel->number, &flight->batch->requests[index],
                         flight->quiet && channel->doubt == 0);
    }
    if (result == AMQP_STATUS_NO_MEMORY) {
        return LQ_NOMEM;
    }
    return result == AMQP_STATUS_OK
               ? LQ_OK
               : lq_amqp_fail(link, LQ_LOST, "%s", lq_amqp_words(result));
}

enum lq_status lq_channel_ask(const struct lq_flight *flight,
                              struct lq_channel *channel)
{
    amqp_basic_qos_t method = {0}; /* any method that changes nothing */
    int result = AMQP_STATUS_OK;

    if (!flight->quiet || channel->doubt > 0 ||
        channel->asked > channel->head || channel->sent == channel->head) {
        return LQ_OK;
    }
    channel->asked = channel->sent;
    result = amqp_send_method(flight->link->state, channel->number,
                              AMQP_BASIC_QOS_METHOD, &method);
    return result == AMQP_STATUS_OK ? LQ_OK
                                    : lq_amqp_fail(flight->link, LQ_LOST, "%s",
                                                   lq_amqp_words(result));
}

/* Ends the doubt of a channel, if there is any. */
static void settle(struct lq_flight *flight, struct lq_channel *channel)
{
    flight->doubts -= channel->doubt > 0;
    channel->doubt = 0;
}

/* Answers the oldest request in flight. */
static struct lq_answer *answer(struct lq_flight *flight,
                                struct lq_channel *channel,
                                enum lq_answer_kind kind)
{
    const size_t index = *slot(channel, channel->head++);

    --flight->in_flight;
    ++flight->answered;
    flight->link->talk = 0;
    flight->link->reopened = 0;
    flight->batch->answers[index].kind = kind;
    if (channel->head == channel->doubt) {
        settle(flight, channel);
    }
    return &flight->batch->answers[index];
}

/* Doubles the window with each success; a denial wastes all that follows. */
static void widen(struct lq_channel *channel)
{
    channel->window *= 2;
    if (channel->window > channel->capacity) {
        channel->window = channel->capacity;
    }
}

/* Denies the oldest request in flight. */
static void deny(struct lq_flight *flight, struct lq_channel *channel,
                 const amqp_channel_close_t *close)
{
    struct lq_diags *const diags = flight->link->diags;
    struct lq_answer *const no = answer(flight, channel, LQ_DENIED);

    no->code = close->reply_code;
    no->text = lq_amqp_text(diags->arena, close->reply_text);
    no->shown =
        lq_diags_shown(diags, close->reply_text.bytes, close->reply_text.len);
    settle(flight, channel);
    if (flight->batch->writes) {
        flight->sending = false;
    }
}

/*
 * The peer closes the channel to deny the oldest request in flight or, if they
 * ask for no answers, any of them: these are then sent again.
 */
static enum lq_status denied(struct lq_flight *flight,
                             struct lq_channel *channel,
                             const amqp_channel_close_t *close)
{
    struct lq_link *const link = flight->link;
    amqp_channel_close_ok_t method = {0};
    int result = AMQP_STATUS_OK;

    if (flight->quiet && channel->doubt == 0 &&
        channel->sent - channel->head > 1) {
        channel->doubt = channel->sent;
        ++flight->doubts;
    } else {
        deny(flight, channel, close);
    }
    /* the broker dropped what was sent behind the denied request */
    flight->in_flight -= channel->sent - channel->head;
    channel->sent = channel->head;
    channel->asked = channel->head;
    channel->window = 1;
    channel->state = LQ_CHANNEL_CLOSED;
    channel->shut = lq_now_millis();
    result = amqp_send_method(link->state, channel->number,
                              AMQP_CHANNEL_CLOSE_OK_METHOD, &method);
    return result == AMQP_STATUS_OK
               ? LQ_OK
               : lq_amqp_fail(link, LQ_LOST, "%s", lq_amqp_words(result));
}

/* The peer is done with what it was asked for last. */
static void done(struct lq_flight *flight, struct lq_channel *channel)
{
    while (channel->head < channel->asked) {
        (void)answer(flight, channel, LQ_DONE);
    }
    widen(channel);
}

static bool answers_head(const struct lq_flight *flight,
                         struct lq_channel *channel, amqp_method_number_t id)
{
    const struct lq_request *const requests = flight->batch->requests;

    return channel->state == LQ_CHANNEL_OPEN && channel->head < channel->sent &&
           id == reply_to(&requests[*slot(channel, channel->head)]);
}

/* Half the timeout is left as a margin for a round trip that varies. */
static bool may_have_timed_out(const struct lq_link *link, uint64_t sent_at)
{
    const uint64_t took = lq_now_millis() - sent_at;

    return took >= COUNT_TIMEOUT_MILLIS &&
           took >= link->broker.round_trip_millis + COUNT_TIMEOUT_MILLIS / 2;
}

/* Notes what the declaration of a queue tells. */
static void count_messages(const struct lq_link *link, struct lq_answer *yes,
                           const amqp_method_t *method)
{
    const amqp_queue_declare_ok_t *const declared = method->decoded;

    if (method->id == AMQP_QUEUE_DECLARE_OK_METHOD) {
        yes->messages = declared->message_count;
        yes->consumers = declared->consumer_count;
        yes->uncounted = yes->messages == 0 && yes->consumers == 0 &&
                         may_have_timed_out(link, yes->sent_at);
    }
}

enum lq_status lq_channel_take(struct lq_flight *flight,
                               struct lq_channel *channel,
                               const amqp_method_t *method)
{
    if (method->id == AMQP_CHANNEL_OPEN_OK_METHOD &&
        channel->state == LQ_CHANNEL_OPENING) {
        channel->state = LQ_CHANNEL_OPEN;
        return LQ_OK;
    }
    if (method->id == AMQP_CHANNEL_CLOSE_METHOD &&
        channel->head < channel->sent) {
        return denied(flight, channel, method->decoded);
    }
    if (method->id == AMQP_BASIC_QOS_OK_METHOD &&
        channel->head < channel->asked) {
        done(flight, channel);
        return LQ_OK;
    }
    if (answers_head(flight, channel, method->id)) {
        count_messages(flight->link, answer(flight, channel, LQ_DONE), method);
        widen(channel);
        return LQ_OK;
    }
    return lq_amqp_fail(flight->link, LQ_LOST,
                        "the peer sent an answer that nobody asked for (%s)",
                        amqp_method_name(method->id)
                            ? amqp_method_name(method->id)
                            : "unknown method");
}

size_t lq_flight_unanswered(const struct lq_flight *flight, size_t index)
{
    const struct lq_batch *const batch = flight->batch;

    while (index < batch->count && (batch->answers[index].kind == LQ_DONE ||
                                    batch->answers[index].kind == LQ_DENIED)) {
        ++index;
    }
    return index;
}

/* Whether the broker's text names the subject of a request: "queue 'x'". */
static bool is_named(const struct lq_request *request, const char *text,
                     struct lq_arena *arena)
{
    return strstr(text, lq_request_subject(request, arena)) != NULL;
}

/* Denies one request; those before it on the channel stay unknown. */
static void deny_at(struct lq_flight *flight, struct lq_channel *channel,
                    size_t position, struct lq_answer denial)
{
    flight->batch->answers[*slot(channel, position)] = denial;
    for (size_t at = channel->head; at < position; ++at) {
        flight->batch->answers[*slot(channel, at)].kind = LQ_UNKNOWN;
    }
    channel->head = channel->sent;
}

void lq_flight_blame(struct lq_flight *flight,
                     const amqp_connection_close_t *close)
{
    struct lq_arena *const arena = flight->link->diags->arena;
    const char *const text = lq_amqp_text(arena, close->reply_text);
    const char *const shown = lq_diags_shown(
        flight->link->diags, close->reply_text.bytes, close->reply_text.len);

    for (size_t i = 0; i < flight->channel_count; ++i) {
        struct lq_channel *const channel = &flight->link->channels[i];

        for (size_t at = channel->head; at < channel->sent; ++at) {
            const size_t index = *slot(channel, at);

            if (flight->in_flight == 1 ||
                is_named(&flight->batch->requests[index], text, arena)) {
                deny_at(flight, channel, at,
                        (struct lq_answer){.kind = LQ_DENIED,
                                           .code = close->reply_code,
                                           .text = text,
                                           .shown = shown});
                return;
            }
        }
    }
}

void lq_channel_abandon(struct lq_flight *flight,
                        const struct lq_channel *channel)
{
    const size_t end =
        channel->doubt > 0 ? channel->doubt : channel->sent; /* sent once */

    for (size_t at = channel->head; at < end; ++at) {
        flight->batch->answers[*slot(channel, at)].kind = LQ_UNKNOWN;
    }
}

const char *lq_flight_awaited(const struct lq_flight *flight)
{
    struct lq_arena *const arena = flight->link->diags->arena;

    for (size_t i = 0; i < flight->channel_count; ++i) {
        struct lq_channel *const channel = &flight->link->channels[i];

        if (channel->head < channel->sent) {
            const size_t index = *slot(channel, channel->head);
            const char *const what =
                lq_request_subject(&flight->batch->requests[index], arena);

            return lq_format(arena, " about %s%s", what,
                             flight->in_flight > 1 ? " and others" : "");
        }
    }
    return "";
}
