#include "migrate/transfer.h"

#include "base/clock.h"
#include "letter/digest.h"
#include "letter/letter.h"
#include "migrate/road.h"

#include <inttypes.h>

#define SILENCE_MILLIS 100   /* without a message, before asking for more */
#define SLICE_MILLIS 5       /* a wait for outcomes while messages may come */
#define ASK_MILLIS 1000      /* between two questions about other consumers */
#define PATIENCE_MILLIS 5000 /* with messages that are not delivered */
#define GRACE_MILLIS 10000   /* for outcomes that are owed at the end */

/* A message in hand: delivered, and not acknowledged. */
struct item {
    uint64_t tag;
    bool done; /* it is in the other queue */
};

struct transfer_work {
    struct lq_transfer *transfer;
    struct lq_session *session;
    struct lq_road road;
    struct lq_publisher *publisher;
    struct lq_arena scratch; /* of one message */
    /* both rings; what counts them only grows */
    struct item items[LQ_TRANSFER_WINDOW];
    uint64_t order[LQ_TRANSFER_WINDOW]; /* the items that were published */
    uint64_t first;                     /* item in hand */
    uint64_t next;                      /* item to come */
    uint64_t published;
    uint64_t concluded; /* of those, with an outcome */
    uint64_t wave;      /* messages that were in the queue when last counted */
    uint64_t aim;       /* how many to move until it is counted again */
    uint64_t late;      /* that arrived when consuming had ended */
    uint64_t heard;     /* when the last one came: lq_now_millis() */
    uint64_t asked;     /* when the broker was last asked about the queue */
    bool over;          /* there are no more */
    enum lq_status failure;
};

static void fail(struct transfer_work *work, enum lq_status status)
{
    if (work->failure == LQ_OK) {
        work->failure = status;
    }
}

static bool is_going(const struct transfer_work *work)
{
    return work->failure == LQ_OK && !work->over;
}

/* Whether a header is the broker's own count of deliveries. */
static bool is_count(struct lq_bytes name)
{
    return lq_bytes_equal(name, lq_bytes_of("x-delivery-count")) ||
           lq_bytes_equal(name, lq_bytes_of("x-acquired-count"));
}

/* The headers that move; the same bytes when all do. */
static struct lq_bytes pack_headers(struct lq_bytes headers,
                                    struct lq_arena *arena)
{
    struct lq_fields fields = lq_fields_of(headers, true);
    uint8_t *const bytes = lq_alloc(arena, headers.length + 4);
    size_t length = 4;
    struct lq_field field;

    while (bytes && lq_fields_next(&fields, &field)) {
        if (!is_count(field.name)) {
            memcpy(bytes + length, field.whole.at, field.whole.length);
            length += field.whole.length;
        }
    }
    if (!bytes || fields.bad || length == headers.length) {
        return headers;
    }
    for (size_t i = 0; i < 4; ++i) {
        bytes[i] = (uint8_t)((length - 4) >> (24 - 8 * i));
    }
    return (struct lq_bytes){bytes, length};
}

/* Makes what is published of what was delivered. */
static struct lq_message pack(struct transfer_work *work,
                              const struct lq_message *delivered)
{
    struct lq_message message = *delivered;
    const char *const user = work->session->connection.username;
    struct lq_properties properties;

    message.exchange = lq_bytes_of(work->road.exchange.name);
    if (!lq_properties_read(delivered->properties, &properties)) {
        return message;
    }
    if (properties.parts[LQ_HEADERS].length > 0) {
        properties.parts[LQ_HEADERS] =
            pack_headers(properties.parts[LQ_HEADERS], &work->scratch);
    }
    if (work->transfer->role == LQ_ROLE_DEAD_LETTER) {
        properties.parts[LQ_EXPIRATION] = (struct lq_bytes){NULL, 0};
    }
    if (!user || !lq_bytes_equal(lq_property_text(&properties, LQ_USER_ID),
                                 lq_bytes_of(user))) {
        properties.parts[LQ_USER_ID] = (struct lq_bytes){NULL, 0};
    }
    message.properties = lq_properties_write(&properties, &work->scratch);
    return message;
}

/* Whether the same message, with the same event id, was moved before. */
static bool is_double(struct transfer_work *work,
                      const struct lq_message *message)
{
    struct lq_letter letter;
    char digest[LQ_SHA256_TEXT];

    if (!work->transfer->seen) {
        return false;
    }
    lq_letter_read(message, "", &letter);
    return letter.event_id.length > 0 &&
           lq_digest(message, &work->scratch, digest) == LQ_OK &&
           lq_seen_before(work->transfer->seen, digest);
}

/* Acknowledges what is done, as far as nothing before it is open. */
static void settle(struct transfer_work *work)
{
    uint64_t tag = 0;

    while (work->first < work->next &&
           work->items[work->first % LQ_TRANSFER_WINDOW].done) {
        tag = work->items[work->first++ % LQ_TRANSFER_WINDOW].tag;
    }
    if (tag > 0) {
        const enum lq_status status =
            lq_consumer_ack(work->session->consumer, tag, true);

        if (status != LQ_OK) {
            fail(work, status);
        }
    }
}

static void conclude(struct transfer_work *work,
                     const struct lq_publisher_event *event, bool done)
{
    for (uint64_t number = event->first; number <= event->last; ++number) {
        const uint64_t item = work->order[(number - 1) % LQ_TRANSFER_WINDOW];

        work->items[item % LQ_TRANSFER_WINDOW].done = done;
        ++work->concluded;
        work->transfer->moved += done;
    }
}

static const char *words(const struct lq_publisher_event *event)
{
    return event->shown ? event->shown : "";
}

static void take_event(struct transfer_work *work,
                       const struct lq_publisher_event *event)
{
    const char *const to = work->transfer->to;

    switch (event->kind) {
    case LQ_NO_EVENT:
    case LQ_UNBLOCKED:
        break;
    case LQ_CONFIRMED:
        conclude(work, event, true);
        break;
    case LQ_NACKED:
        conclude(work, event, false);
        fail(work, lq_session_refuse(work->session, "queue '%s' is full", to));
        break;
    case LQ_RETURNED:
    case LQ_DOUBTFUL:
        conclude(work, event, false);
        fail(work, lq_session_refuse(work->session,
                                     "messages do not reach queue '%s': %s", to,
                                     words(event)));
        break;
    case LQ_BLOCKED:
        fail(work, lq_session_refuse(work->session,
                                     "the broker is blocked by an alarm (%s)",
                                     words(event)));
        break;
    case LQ_PUBLISHER_CLOSED:
        fail(work, lq_session_refuse(work->session,
                                     "cannot publish to queue '%s': %s", to,
                                     words(event)));
        break;
    }
}

/* Takes outcomes: all that are there, waiting for the first. */
static void listen(struct transfer_work *work, uint64_t until)
{
    struct lq_publisher_event event = {.kind = LQ_NO_EVENT};
    enum lq_status status = LQ_OK;

    do {
        status = lq_publisher_next(work->publisher, until, &event);
        if (status == LQ_OK) {
            take_event(work, &event);
            until = 0;
        } else {
            fail(work, status);
        }
    } while (status == LQ_OK && event.kind != LQ_NO_EVENT &&
             event.kind != LQ_PUBLISHER_CLOSED);
    settle(work);
}

static void publish(struct transfer_work *work,
                    const struct lq_message *message, uint64_t item)
{
    const uint64_t until = lq_now_millis() + GRACE_MILLIS;
    size_t taken = 0;

    while (is_going(work) && taken == 0) {
        const enum lq_status status =
            lq_publisher_send(work->publisher, message, 1, &taken);

        if (status != LQ_OK) {
            listen(work, 0); /* it says why a channel is closed */
            fail(work, status == LQ_INVALID ? LQ_REFUSED : status);
        } else if (taken == 0) {
            listen(work, lq_now_millis() + SLICE_MILLIS);
        }
        if (taken == 0 && lq_now_millis() > until) {
            fail(work,
                 lq_session_refuse(work->session,
                                   "the broker takes no messages for queue "
                                   "'%s'",
                                   work->transfer->to));
        }
    }
    if (taken > 0) {
        work->order[work->published++ % LQ_TRANSFER_WINDOW] = item;
    }
}

static void take(struct transfer_work *work, const struct lq_delivery *delivery)
{
    const uint64_t item = work->next++;
    struct item *const place = &work->items[item % LQ_TRANSFER_WINDOW];
    struct lq_message message = {.body = {NULL, 0}};
    enum lq_status status = LQ_OK;

    lq_arena_free(&work->scratch);
    *place = (struct item){.tag = delivery->tag};
    work->heard = lq_now_millis();
    message = pack(work, &delivery->message);
    if (is_double(work, &message)) {
        place->done = true;
        ++work->transfer->dropped;
        return;
    }
    status = lq_road_take(&work->road, message.routing_key);
    if (status != LQ_OK || work->scratch.failed) {
        fail(work, status == LQ_OK ? LQ_NOMEM : status);
        return;
    }
    publish(work, &message, item);
}

/* Asks whether more is to come, and whether nobody else takes it. */
static void ask(struct transfer_work *work)
{
    const char *const from = work->transfer->from;
    struct lq_queue_stats stats = {.exists = false};
    const enum lq_status status =
        lq_queue_stats_read(work->session, from, &stats);
    const uint64_t now = lq_now_millis();

    work->asked = now;
    if (status != LQ_OK) {
        fail(work, status);
    } else if (stats.consumers > 1) {
        fail(work, lq_session_refuse(work->session,
                                     "somebody else has begun to consume queue "
                                     "'%s'",
                                     from));
    } else if (now - work->heard < SILENCE_MILLIS) {
        return;
    } else if (stats.ready == 0) {
        work->over = true;
    } else if (now - work->heard > PATIENCE_MILLIS) {
        fail(work, lq_session_refuse(work->session,
                                     "queue '%s' has messages that the broker "
                                     "does not deliver",
                                     from));
    }
}

/*
 * Counts what has arrived since the queue was counted last. It has caught up
 * once that does not get less.
 */
static void catch_up(struct transfer_work *work)
{
    struct lq_queue_stats stats = {.exists = false};
    const enum lq_status status =
        lq_queue_stats_read(work->session, work->transfer->from, &stats);

    if (status != LQ_OK) {
        fail(work, status);
    }
    work->over = stats.ready == 0 || stats.ready >= work->wave;
    work->wave = stats.ready;
    work->aim += stats.ready;
}

static void check(struct transfer_work *work)
{
    const uint64_t now = lq_now_millis();
    const struct lq_transfer *const transfer = work->transfer;
    const bool idle =
        work->first == work->next && now - work->heard >= SILENCE_MILLIS;

    if (lq_session_is_cancelled(work->session)) {
        fail(work, LQ_REFUSED);
    } else if (transfer->is_fed &&
               transfer->moved + transfer->dropped >= work->aim) {
        catch_up(work);
    } else if (idle || now - work->asked >= ASK_MILLIS) {
        ask(work);
    }
}

/* Takes a message if there is room for it, else outcomes. */
static void step(struct transfer_work *work)
{
    const bool full = work->next - work->first == LQ_TRANSFER_WINDOW;
    const bool owed = work->concluded < work->published;
    const uint64_t now = lq_now_millis();
    struct lq_delivery delivery = {.kind = LQ_NO_DELIVERY};
    enum lq_status status = LQ_OK;

    if (!full) {
        status = lq_consumer_next(work->session->consumer,
                                  owed ? now : now + SILENCE_MILLIS, &delivery);
    }
    if (status != LQ_OK) {
        fail(work, status);
    } else if (delivery.kind == LQ_DELIVERY) {
        take(work, &delivery);
    } else if (delivery.kind != LQ_NO_DELIVERY) {
        fail(work, lq_session_refuse(work->session,
                                     "the broker no longer delivers from queue "
                                     "'%s'",
                                     work->transfer->from));
    } else if (owed) {
        listen(work, now + SLICE_MILLIS);
    }
    settle(work);
}

/* Waits for the outcomes that are owed. */
static void finish(struct transfer_work *work)
{
    const uint64_t until = lq_now_millis() + GRACE_MILLIS;
    const bool reachable =
        work->failure != LQ_LOST && work->failure != LQ_NOMEM;

    while (reachable && work->concluded < work->published &&
           lq_now_millis() < until) {
        const uint64_t concluded = work->concluded;

        listen(work, lq_now_millis() + SILENCE_MILLIS);
        if (work->failure == LQ_LOST ||
            (work->failure == LQ_REFUSED && work->concluded == concluded)) {
            break;
        }
    }
    work->transfer->doubtful += work->published - work->concluded;
}

/*
 * Puts back what is not moved, on a channel that ends with it: the next queue
 * of that name may be of another type.
 */
static void let_go(struct transfer_work *work)
{
    struct lq_consumer *const consumer = work->session->consumer;
    struct lq_surplus surplus = {.count = 0};
    struct lq_answer answer;
    enum lq_status status = lq_consumer_stop(consumer, &surplus, &answer);

    if (status == LQ_OK && (work->first < work->next || surplus.count > 0)) {
        status = lq_consumer_put_back(consumer, 0, true);
    }
    if (status == LQ_OK) {
        status = lq_consumer_sync(consumer, &answer);
    }
    if (status == LQ_OK) {
        status = lq_consumer_let_go(consumer, &answer);
    }
    work->late = surplus.count;
    /* a closed channel has put everything back */
    fail(work, status == LQ_REFUSED ? LQ_OK : status);
}

/* Whether a queue delivers to one consumer at a time, and refuses one alone. */
static bool has_single_consumer(const struct transfer_work *work)
{
    const struct lq_live_queue *const queue =
        lq_live_queue(&work->session->live, work->transfer->from);
    const struct lq_live_argument *const single =
        queue ? lq_live_argument(&queue->arguments, "x-single-active-consumer")
              : NULL;

    return single && single->type == LQ_LIVE_BOOL && single->number;
}

static enum lq_status consume(struct transfer_work *work)
{
    const char *const from = work->transfer->from;
    struct lq_consumer *const consumer = work->session->consumer;
    struct lq_answer answer;
    const enum lq_status status =
        has_single_consumer(work)
            ? lq_consumer_start(consumer, from, LQ_TRANSFER_WINDOW, &answer)
            : lq_consumer_start_alone(consumer, from, LQ_TRANSFER_WINDOW,
                                      &answer);

    return status == LQ_OK && answer.kind != LQ_DONE
               ? lq_session_refuse(work->session,
                                   "cannot take over queue '%s': %s", from,
                                   answer.shown ? answer.shown : "")
               : status;
}

/* Moves what is delivered, until the broker says that there is no more. */
static void move(struct transfer_work *work)
{
    work->failure = consume(work);
    if (work->failure != LQ_OK) {
        return;
    }
    work->over = false;
    work->heard = lq_now_millis();
    work->asked = work->heard;
    while (is_going(work)) {
        step(work);
        check(work);
    }
    finish(work);
    let_go(work);
}

/*
 * Moves what the queue has, with everything that it takes at hand. A slow
 * broker may still have been about to deliver the last messages.
 */
static void move_all(struct transfer_work *work)
{
    do {
        move(work);
    } while (work->failure == LQ_OK && work->late > 0 &&
             !work->transfer->is_fed);
}

/* A queue that is missing is empty. */
static enum lq_status look(struct transfer_work *work, bool *empty)
{
    const char *const from = work->transfer->from;
    struct lq_queue_stats stats = {.exists = false};
    const enum lq_status status =
        lq_queue_stats_read(work->session, from, &stats);

    work->wave = stats.ready;
    work->aim = stats.ready;
    *empty = !stats.exists;
    return status == LQ_OK && stats.consumers > 0
               ? lq_session_refuse(work->session,
                                   "queue '%s' has a consumer: stop it first",
                                   from)
               : status;
}

enum lq_status lq_transfer_run(struct lq_transfer *transfer)
{
    struct lq_session *const session = transfer->session;
    struct transfer_work *const work =
        lq_alloc(session->diags->arena, sizeof(*work));
    enum lq_status closed = LQ_OK;
    bool empty = false;

    if (!work) {
        return LQ_NOMEM;
    }
    work->transfer = transfer;
    work->session = session;
    lq_arena_init(&work->scratch);
    work->failure = look(work, &empty);
    if (work->failure != LQ_OK || empty) {
        return work->failure;
    }
    work->failure = lq_road_open(&work->road, session, transfer->to);
    if (work->failure == LQ_OK) {
        work->failure = lq_publisher_open(&session->connection, session->diags,
                                          &work->publisher);
    }
    if (work->failure == LQ_OK) {
        move_all(work);
    }
    lq_publisher_close(work->publisher);
    lq_arena_free(&work->scratch);
    closed = lq_road_close(&work->road);
    return work->failure == LQ_OK ? closed : work->failure;
}
