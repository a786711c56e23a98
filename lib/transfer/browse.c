#include "transfer/browse.h"

#include "base/clock.h"
#include "base/text.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

#define FIRST_BATCH 1000  /* messages */
#define BATCH_MILLIS 1000 /* that a later batch should take */
/* A quorum queue loads a whole batch before it sends the first message. */
#define QUORUM_BATCH_MAX 4000
#define CHECK_MILLIS 1000 /* of silence, before the queue is counted */
#define TRANSIT_MILLIS                                                         \
    4000                     /* of silence, before an empty queue is believed  \
                              */
#define TIMEOUT_MILLIS 30000 /* of silence although messages are ready */
#define REQUEUE_MILLIS 5000  /* for one more message to be ready again */
#define REQUEUE_POLL_MILLIS 5

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

static const struct lq_held *held_at(const struct lq_browse *browse,
                                     size_t index)
{
    return (const struct lq_held *)browse->chosen.items + index;
}

static const char *queue_shown(const struct lq_browse *browse)
{
    return lq_printable(browse->session->diags->arena, browse->queue->name,
                        strlen(browse->queue->name));
}

static enum lq_status keep(struct lq_browse *browse,
                           const struct lq_delivery *delivery)
{
    struct lq_held *const held =
        lq_array_push(&browse->chosen, browse->session->diags->arena);
    struct lq_message message = delivery->message;

    if (!held) {
        return LQ_NOMEM;
    }
    held->tag = delivery->tag;
    held->body = message.body.length;
    if (browse->bodiless) {
        message.body = (struct lq_bytes){NULL, 0};
    }
    return lq_spill_add(&browse->spill, &message, &held->at);
}

static bool wants_more(const struct lq_browse *browse)
{
    return !browse->enough && browse->failure == LQ_OK;
}

static void handle_delivery(struct lq_browse *browse,
                            const struct lq_delivery *delivery)
{
    const int64_t count = lq_delivery_count(delivery);
    enum lq_choice choice = LQ_CHOICE_PASS;

    ++browse->looked;
    browse->last_redelivered = delivery->redelivered;
    if (count > browse->highest_count) {
        browse->highest_count = count;
    }
    browse->failure =
        lq_worse(browse->failure, lq_rescue_note(&browse->rescue, delivery));
    if (!wants_more(browse)) {
        return;
    }
    browse->failure = browse->choose(browse->data, &delivery->message, &choice);
    browse->enough = choice == LQ_CHOICE_ENOUGH;
    if (browse->failure == LQ_OK && choice != LQ_CHOICE_PASS) {
        browse->failure = keep(browse, delivery);
    }
}

/* Handles the next delivery, if one arrives by `until`. */
static enum lq_status receive(struct lq_browse *browse, uint64_t until)
{
    struct lq_delivery delivery;
    const enum lq_status status =
        lq_consumer_next(browse->consumer, until, &delivery);

    if (status != LQ_OK || delivery.kind == LQ_NO_DELIVERY) {
        return status;
    }
    if (delivery.kind == LQ_DELIVERY) {
        handle_delivery(browse, &delivery);
        return LQ_OK;
    }
    if (!browse->revoked) {
        (void)lq_error(browse->session->diags, NULL,
                       "the broker took back the messages of queue '%s': %s",
                       queue_shown(browse),
                       delivery.shown ? delivery.shown
                                      : "the queue was deleted, or the "
                                        "consumer timeout has passed");
    }
    browse->revoked = true;
    return LQ_REFUSED;
}

static uint64_t silence_of(const struct lq_browse *browse)
{
    return lq_now_millis() - lq_consumer_heard(browse->consumer);
}

/* Nothing has arrived for a while. `*more` is false if nothing will. */
static enum lq_status check_silence(const struct lq_browse *browse, bool *more)
{
    const uint64_t silence = silence_of(browse);
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(browse->session, browse->queue->name, &stats);

    *more = stats.exists && (stats.ready > 0 || silence < TRANSIT_MILLIS);
    return status == LQ_OK && *more && silence > TIMEOUT_MILLIS
               ? lq_session_refuse(browse->session,
                                   "queue '%s' has messages that the broker "
                                   "does not deliver: another consumer may be "
                                   "its single active one",
                                   browse->queue->name)
               : status;
}

static void check_time(struct lq_browse *browse)
{
    if (browse->failure != LQ_OK) {
        return;
    }
    if (lq_session_is_cancelled(browse->session)) {
        browse->failure = LQ_REFUSED;
    } else if (lq_now_millis() >= browse->until) {
        browse->failure = lq_session_refuse(
            browse->session,
            "reading queue '%s' takes too long for its consumer timeout",
            browse->queue->name);
    }
}

static enum lq_status subscribe(struct lq_browse *browse, size_t prefetch)
{
    struct lq_answer answer;
    const enum lq_status status = lq_consumer_start(
        browse->consumer, browse->queue->name, (unsigned)prefetch, &answer);

    if (status == LQ_OK && answer.kind != LQ_DONE) {
        return lq_session_refuse(browse->session, "cannot read queue '%s': %s",
                                 browse->queue->name,
                                 answer.shown ? answer.shown : "");
    }
    browse->requested = browse->looked + prefetch;
    return status;
}

/* Cancels the consumer, and handles the deliveries that are under way. */
static enum lq_status unsubscribe(struct lq_browse *browse)
{
    const uint64_t until = lq_now_millis() + CHECK_MILLIS;
    struct lq_surplus surplus = {.count = 0};
    struct lq_answer answer;
    enum lq_status status = lq_consumer_cancel(browse->consumer);

    while (status == LQ_OK && lq_consumer_is_active(browse->consumer) &&
           (lq_now_millis() < until || silence_of(browse) < TRANSIT_MILLIS)) {
        lq_consumer_heartbeat(browse->session->consumer);
        status = receive(browse, lq_now_millis() + CHECK_MILLIS);
    }
    if (status == LQ_OK) {
        status = lq_consumer_stop(browse->consumer, &surplus, &answer);
    }
    if (status == LQ_OK) {
        browse->looked += surplus.count;
        browse->requested = browse->looked;
    }
    return status;
}

/* Reads a batch to its end. `*more` is false if the queue has run out. */
static enum lq_status read_batch(struct lq_browse *browse, size_t size,
                                 bool *more)
{
    const struct lilyq_hooks *const hooks = browse->session->hooks;
    enum lq_status status = subscribe(browse, size);

    while (status == LQ_OK && *more && browse->looked < browse->requested) {
        const size_t before = browse->looked;

        status = receive(browse, lq_now_millis() + CHECK_MILLIS);
        if (status == LQ_OK && browse->looked == before &&
            silence_of(browse) >= CHECK_MILLIS) {
            status = check_silence(browse, more);
        }
        if (hooks->progress && browse->looked <= browse->queue->stats.ready) {
            hooks->progress(hooks->data, browse->looked,
                            (size_t)browse->queue->stats.ready);
        }
        check_time(browse);
    }
    return status == LQ_OK ? unsubscribe(browse) : status;
}

/* More are wanted, or those read so far would be requeued behind others. */
static bool must_continue(const struct lq_browse *browse)
{
    return browse->looked < browse->queue->stats.ready &&
           (wants_more(browse) ||
            (browse->queue->cost.returns_in_line && browse->last_redelivered));
}

/*
 * As many messages as arrive in BATCH_MILLIS. When no more are wanted, a few
 * suffice to find one that was never requeued, and the next read is shorter.
 */
static size_t next_size(const struct lq_browse *browse, size_t size,
                        uint64_t began)
{
    const uint64_t took = lq_now_millis() - began + 1;
    const size_t most = (size_t)(size * BATCH_MILLIS / took) + 1;

    return wants_more(browse) ? most : least(most, browse->looked / 2 + 1);
}

static bool has_limit(const struct lq_queue_info *queue)
{
    return queue->rules.type == LQ_QUORUM && queue->rules.delivery_limit >= 0;
}

/*
 * Where only failed reads count, the first message has been part of all of
 * them. Reading it alone shows whether another failure can be afforded.
 */
static enum lq_status check_head(struct lq_browse *browse, bool *more)
{
    const struct lq_requeue_rules *const rules = &browse->queue->rules;
    const enum lq_status status = read_batch(browse, 1, more);
    const int64_t count = browse->highest_count;

    if (status != LQ_OK || count == 0 || count > rules->delivery_limit ||
        !lq_is_near_limit(rules, count)) {
        return status;
    }
    return lq_session_refuse(
        browse->session,
        "messages of queue '%s' have had %" PRId64 " deliveries, and failed "
        "reads would delete them at the delivery limit of %" PRId64
        "%s; remove "
        "the limit, or accept the risk with '--spend-delivery'",
        browse->queue->name, count, rules->delivery_limit,
        rules->limit_known ? "" : " (assumed without '--management-url')");
}

/*
 * The broker deletes each message past the limit that is read and not copied.
 * So the first ones are copied at once, and reading ends if that fails.
 */
static enum lq_status check_copies(struct lq_browse *browse)
{
    const struct lq_queue_info *const queue = browse->queue;
    struct lq_rescue *const rescue = &browse->rescue;

    if (!browse->read_only || browse->session->spend_delivery ||
        !has_limit(queue) ||
        browse->highest_count <= queue->rules.delivery_limit ||
        rescue->copied > 0) {
        return LQ_OK;
    }
    lq_rescue_copy(rescue);
    if (rescue->uncopied == 0 || rescue->full) {
        return LQ_OK;
    }
    return lq_session_refuse(
        browse->session,
        "stopped reading queue '%s', whose messages are past the delivery "
        "limit%s; "
        "remove the limit, or read as a user who may publish to the queue",
        queue->name,
        queue->rules.limit_known
            ? ""
            : " (assumed: if there is none, use '--spend-delivery')");
}

static void begin(struct lq_browse *browse)
{
    if (!browse->consumer) {
        browse->consumer = browse->session->consumer;
    }
    lq_array_init(&browse->chosen, sizeof(struct lq_held));
    lq_rescue_init(&browse->rescue, browse->session, browse->queue,
                   browse->consumer);
    browse->spill.diags = browse->session->diags;
    browse->until = lq_now_millis() + lq_queue_hold_millis(browse->queue);
}

enum lq_status lq_browse_collect(struct lq_browse *browse)
{
    const struct lq_queue_info *const queue = browse->queue;
    const size_t most =
        queue->rules.type == LQ_QUORUM ? QUORUM_BATCH_MAX : LQ_PREFETCH_MAX;
    size_t size = browse->first > 0 ? browse->first : FIRST_BATCH;
    bool more = true;
    enum lq_status status = LQ_OK;

    begin(browse);
    if (queue->auto_delete == LQ_LIVE_YES && queue->stats.ready > 0) {
        return lq_session_refuse(browse->session,
                                 "queue '%s' is auto-delete: reading would "
                                 "delete the queue with its messages",
                                 queue->name);
    }
    /* without the lock, the consumer is most likely the run that has it */
    if (browse->session->lock && queue->stats.consumers > 0) {
        lq_warning(browse->session->diags, NULL,
                   "somebody consumes queue '%s': the messages that they hold "
                   "are left out",
                   queue_shown(browse));
    }
    if (browse->read_only && !browse->session->spend_delivery &&
        has_limit(queue) && must_continue(browse)) {
        status = check_head(browse, &more);
        size -= size > 1;
    }
    while (status == LQ_OK && more && must_continue(browse)) {
        const uint64_t began = lq_now_millis();

        size = least(least(size, (size_t)queue->stats.ready - browse->looked),
                     most);
        status = check_copies(browse);
        if (status == LQ_OK) {
            status = read_batch(browse, size, &more);
        }
        size = next_size(browse, size, began);
    }
    return status == LQ_OK ? browse->failure : status;
}

enum lq_status lq_browse_follow(struct lq_browse *browse)
{
    enum lq_status status = LQ_OK;

    begin(browse);
    status = subscribe(browse, LQ_PREFETCH_MAX);
    browse->requested = 0; /* the prefetch says nothing about what will come */
    return status;
}

enum lq_status lq_browse_keepalive(struct lq_browse *browse)
{
    enum lq_status status = LQ_OK;
    size_t before = 0;

    do {
        before = browse->looked;
        status = receive(browse, 0);
    } while (status == LQ_OK && browse->looked > before);
    return status == LQ_OK ? browse->failure : status;
}

enum lq_status lq_browse_ack(struct lq_browse *browse, size_t first,
                             size_t count)
{
    const size_t end = first + count;
    enum lq_status status = LQ_OK;

    for (size_t at = first; at < end && status == LQ_OK; ++at) {
        const uint64_t tag = held_at(browse, at)->tag;
        const bool multiple = tag == browse->acked_to + 1;

        /* one basic.ack for consecutive tags with nothing open before them */
        if (!multiple || at + 1 == end ||
            held_at(browse, at + 1)->tag != tag + 1) {
            status = lq_consumer_ack(browse->consumer, tag, multiple);
        }
        browse->acked_to += multiple;
        ++browse->acked;
        lq_rescue_forget(&browse->rescue, tag);
    }
    return status;
}

/* Waits until the ready messages rise from `most` to `ready`, or stop rising.
 */
static enum lq_status await_ready(const struct lq_browse *browse, uint64_t most,
                                  uint64_t ready, enum lq_requeue_end *end)
{
    const uint64_t began = lq_now_millis();
    uint64_t until = began + REQUEUE_MILLIS;
    struct lq_queue_stats stats = {.exists = true};

    enum lq_status status = LQ_OK;

    while (status == LQ_OK && stats.exists && stats.ready < ready &&
           lq_now_millis() < until) {
        (void)poll(NULL, 0, REQUEUE_POLL_MILLIS);
        status =
            lq_queue_stats_read(browse->session, browse->queue->name, &stats);
        if (stats.ready > most) {
            most = stats.ready;

            until = lq_now_millis() + REQUEUE_MILLIS;
        }
    }
    /* after a longer wait, new messages may have made up the number */
    if (status == LQ_OK && stats.ready == ready &&
        lq_now_millis() - began < CHECK_MILLIS) {
        *end = LQ_REQUEUE_VERIFIED;
    }
    return status;
}

static enum lq_status requeue(const struct lq_browse *browse, size_t held,
                              enum lq_requeue_end *end)
{
    const struct lq_queue_info *const queue = browse->queue;
    struct lq_queue_stats before;
    struct lq_answer answer;
    const enum lq_status counted =
        lq_queue_stats_read(browse->session, queue->name, &before);
    enum lq_status status =
        queue->cost.by_closing
            ? LQ_OK
            : lq_consumer_put_back(browse->consumer, 0, true);

    if (status == LQ_OK) {
        status = lq_consumer_sync(browse->consumer, &answer);
    }
    if (status == LQ_OK && queue->cost.by_closing) {
        status = lq_consumer_let_go(browse->consumer, &answer);
    }
    if (status != LQ_OK) {
        return status;
    }
    *end = LQ_REQUEUE_SENT;
    /* other consumers take them; a quorum queue still counts this one */
    if (counted != LQ_OK ||
        (queue->rules.type == LQ_CLASSIC && before.consumers > 0)) {
        return counted;
    }
    return await_ready(browse, before.ready, before.ready + held, end);
}

/* Says what the requeue of `held` messages has cost, unless it is nothing. */
static void report_cost(const struct lq_browse *browse, size_t held,
                        bool forced)
{
    struct lq_diags *const diags = browse->session->diags;
    const struct lq_queue_info *const queue = browse->queue;
    const char *const messages = lq_counted(diags->arena, held, "message");

    if (has_limit(queue) && (forced || queue->cost.kind == LQ_COST_SPENT)) {
        lq_warning(diags, NULL,
                   "this read counts as a delivery for %s%s of queue '%s', "
                   "whose delivery limit is %" PRId64 "%s",
                   forced ? "up to " : "", messages, queue_shown(browse),
                   queue->rules.delivery_limit,
                   queue->rules.limit_known ? "" : " unless configured");
    } else if (forced) {
        lq_warning(diags, NULL,
                   "the broker requeues up to %s of queue '%s'; %s", messages,
                   queue_shown(browse),
                   queue->cost.kind == LQ_COST_SPENT
                       ? "that counts towards its delivery limit, if it has one"
                       : "no delivery limit applies");
    }
}

static size_t unsettled(const struct lq_browse *browse)
{
    const size_t delivered =
        browse->requested > browse->looked ? browse->requested : browse->looked;

    return delivered - browse->acked - browse->rescue.copied;
}

/* Holds all ready messages, which then do not count towards a length limit. */
static enum lq_status hold_rest(struct lq_browse *browse)
{
    struct lq_queue_stats stats;
    enum lq_status status =
        lq_queue_stats_read(browse->session, browse->queue->name, &stats);
    const size_t end = browse->looked + (size_t)stats.ready;
    bool more = true;

    browse->failure = LQ_REFUSED; /* none of them is wanted */
    while (status == LQ_OK && more && browse->looked < end) {
        status = read_batch(
            browse, least(end - browse->looked, QUORUM_BATCH_MAX), &more);
    }
    return status;
}

/*
 * Dead-lettering can fill a quorum queue beyond its limit, so the copies may
 * need room. With a delivery limit of 0, making room would endanger more.
 */
static enum lq_status copy_endangered(struct lq_browse *browse)
{
    struct lq_rescue *const rescue = &browse->rescue;
    bool may_help = browse->queue->rules.delivery_limit > 0;
    enum lq_status status = LQ_OK;

    lq_rescue_copy(rescue);
    while (status == LQ_OK && rescue->full && may_help) {
        const size_t copied = rescue->copied;

        status = hold_rest(browse);
        if (status == LQ_OK) {
            lq_rescue_copy(rescue);
        }
        may_help = rescue->copied > copied;
    }
    return status;
}

enum lq_status lq_browse_requeue(struct lq_browse *browse)
{
    const size_t looked = browse->looked;
    enum lq_requeue_end end = LQ_REQUEUE_FORCED;
    enum lq_status status = LQ_OK;

    if (!browse->rescue.session) {
        return LQ_OK; /* nothing was read */
    }
    if (lq_consumer_is_active(browse->consumer)) {
        status = unsubscribe(browse);
    }
    if (status == LQ_OK && unsettled(browse) > 0) {
        status = receive(browse, 0); /* notices a lost connection */
    }
    if (status == LQ_OK && unsettled(browse) > 0) {
        status = copy_endangered(browse);
        if (status == LQ_OK) {
            status = requeue(browse, unsettled(browse), &end);
        }
    }
    if (unsettled(browse) > 0) {
        report_cost(browse, unsettled(browse), end == LQ_REQUEUE_FORCED);
    }
    browse->looked = looked; /* without what was held to make room */
    /* refused: the broker has requeued them already */
    return lq_worse(status == LQ_REFUSED ? LQ_OK : status,
                    lq_rescue_finish(&browse->rescue, end));
}

void lq_browse_close(struct lq_browse *browse)
{
    lq_spill_free(&browse->spill);
}

enum lq_status lq_browse_read(struct lq_browse *browse, size_t index,
                              struct lq_message *out)
{
    const struct lq_held *const held = held_at(browse, index);
    const enum lq_status status = lq_spill_read(&browse->spill, held->at, out);

    if (status == LQ_OK && browse->bodiless) {
        out->body = (struct lq_bytes){NULL, held->body};
    }
    return status;
}
