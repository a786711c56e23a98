#include "messages/transfer/browse.h"

#include "broker/amqp/library.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "messages/transfer/copy_marks.h"
#include "messages/transfer/order.h"
#include "messages/transfer/requeue.h"
#include "messages/transfer/room.h"

#include <inttypes.h>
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
#define LEADER_POLL_MILLIS 5
/* Before 4.1, a closed channel requeues in order for up to 32 consumers. */
#define ORDERED_BATCHES 28
#define ACKS_IN_FLIGHT 16 /* that a channel surely passes on at once */
/* Unread messages that a small read holds at most, to put copies in order. */
#define ORDER_HOLD_MOST 500
#define COPY_ROUNDS 4 /* while endangered messages keep arriving */

static const struct lq_held *held_at(const struct lq_browse *browse,
                                     size_t index)
{
    return lq_array_at(&browse->chosen, index);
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
        message.body = (struct lq_bytes){0};
    }
    return lq_spill_add(&browse->spill, &message, &held->at);
}

static bool wants_more(const struct lq_browse *browse)
{
    return !browse->enough && browse->failure == LQ_OK;
}

/* Offers a message to the caller as it was before any copy. */
static enum lq_status offer(struct lq_browse *browse,
                            const struct lq_delivery *delivery)
{
    struct lq_delivery original = *delivery;
    enum lq_choice choice = LQ_CHOICE_PASS;
    struct lq_arena scratch;

    lq_arena_init(&scratch);
    if (browse->marks) {
        lq_copy_unmark(browse->queue->name, &original.message, &scratch);
    }
    enum lq_status status =
        scratch.failed
            ? LQ_NOMEM
            : browse->choose(browse->data, &original.message, &choice);
    browse->enough = choice == LQ_CHOICE_ENOUGH;
    if (status == LQ_OK && choice != LQ_CHOICE_PASS) {
        status = keep(browse, &original);
    }
    lq_arena_free(&scratch);
    return status;
}

static void handle_delivery(struct lq_browse *browse,
                            const struct lq_delivery *delivery)
{
    const int64_t count = lq_delivery_count(delivery);
    const int64_t requeues = lq_requeue_count(delivery);
    const size_t copies_held = browse->rescue.copies_held;

    ++browse->looked;
    browse->last_redelivered = delivery->redelivered;
    browse->alike = requeues == browse->last_requeues ? browse->alike + 1 : 1;
    browse->last_requeues = requeues;
    if (count > browse->highest_count) {
        browse->highest_count = count;
    }
    browse->failure =
        lq_worse(browse->failure, lq_rescue_note(&browse->rescue, delivery));
    if (wants_more(browse) && browse->rescue.copies_held == copies_held) {
        browse->failure = offer(browse, delivery);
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
        lq_error(browse->session->diags, NULL,
                 "the broker took back the messages of queue '%s': %s",
                 browse->queue->name,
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

    *more = stats.exists && (stats.ready > 0 || !lq_stats_are_proven(&stats) ||
                             silence < TRANSIT_MILLIS);
    return status == LQ_OK && *more && silence > TIMEOUT_MILLIS
               ? lq_session_refuse(browse->session,
                                   "queue '%s' has messages that the broker "
                                   "does not deliver: it may have no leader, "
                                   "or another consumer may be "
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

    if (status == LQ_OK && browse->optional &&
        answer.code == AMQP_ACCESS_REFUSED) {
        browse->denied = true;
        return LQ_REFUSED;
    }
    if (status == LQ_OK && answer.kind != LQ_DONE) {
        return lq_session_refuse(browse->session, "cannot read queue '%s': %s",
                                 browse->queue->name,
                                 answer.shown ? answer.shown : "");
    }
    ++browse->batches;
    browse->requested = browse->looked + prefetch;
    return status;
}

/* Cancels the consumer, and handles the deliveries that are under way. */
static enum lq_status unsubscribe(struct lq_browse *browse)
{
    const uint64_t until = lq_now_millis() + CHECK_MILLIS;
    struct lq_surplus surplus = {0};
    struct lq_answer answer;
    enum lq_status status = lq_consumer_cancel(browse->consumer);

    while (status == LQ_OK && lq_consumer_is_active(browse->consumer) &&
           (lq_now_millis() < until || silence_of(browse) < TRANSIT_MILLIS)) {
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

/*
 * The count before the first batch may be what a quorum queue had saved before
 * a restart. Now a leader has answered, and only this consumer holds messages.
 */
static enum lq_status recount(struct lq_browse *browse)
{
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(browse->session, browse->queue->name, &stats);

    if (stats.consumers == 1) {
        browse->ready = (size_t)stats.ready + browse->looked;
        browse->rescue.originals = browse->ready;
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
        if (browse->looked <= browse->ready) {
            lq_hooks_progress(hooks, browse->looked, browse->ready);
        }
        check_time(browse);
    }
    if (status == LQ_OK && browse->marks && browse->batches == 1 &&
        browse->queue->rules.type == LQ_QUORUM &&
        !browse->queue->single_active) {
        status = recount(browse);
    }
    return status == LQ_OK ? unsubscribe(browse) : status;
}

/* The messages that were there at the start, and are not delivered yet. */
static size_t unread(const struct lq_browse *browse)
{
    return browse->ready -
           lq_min_size(browse->ready,
                       browse->looked - browse->rescue.copies_held);
}

/* More are wanted, or those read so far would be requeued behind others. */
static bool must_continue(const struct lq_browse *browse)
{
    return unread(browse) > 0 && !browse->rescue.spill_failed &&
           (wants_more(browse) ||
            (browse->queue->cost.returns_in_line && browse->last_redelivered));
}

/*
 * As many messages as arrive in BATCH_MILLIS. When no more are wanted, those up
 * to the first that was never requeued.
 */
static size_t next_size(const struct lq_browse *browse, size_t size,
                        uint64_t began)
{
    const uint64_t took = lq_now_millis() - began + 1;
    const size_t most = (size_t)(size * BATCH_MILLIS / took) + 1;

    return wants_more(browse)
               ? most
               : lq_order_search_size(browse->last_requeues, browse->alike);
}

/* Fits the size of a batch to the queue, of which `left` messages are unread.
 */
static size_t batch_size(const struct lq_browse *browse, size_t size,
                         size_t left)
{
    const struct lq_queue_info *const queue = browse->queue;
    const bool quorum = queue->rules.type == LQ_QUORUM;

    size = quorum ? lq_min_size(size, QUORUM_BATCH_MAX) : size;
    if (quorum && queue->single_active) {
        size =
            left; /* no second consumer is served while the first holds any */
    } else if (queue->cost.by_closing &&
               browse->batches >= ORDERED_BATCHES / 2) {
        const size_t share =
            left / (ORDERED_BATCHES -
                    lq_min_size(browse->batches, ORDERED_BATCHES - 1));

        size = share > size ? share : size;
    }
    return lq_min_size(lq_min_size(size, left), LQ_PREFETCH_MAX);
}

/*
 * A queue without a leader reports no messages. So an empty quorum queue is
 * believed only once it counts this consumer.
 */
static enum lq_status confirm_empty(struct lq_browse *browse)
{
    struct lq_queue_stats stats = {.exists = true};
    enum lq_status status = subscribe(browse, 1);

    browse->requested = 0;
    while (status == LQ_OK && browse->failure == LQ_OK &&
           !lq_stats_are_proven(&stats)) {
        status =
            lq_queue_stats_read(browse->session, browse->queue->name, &stats);
        if (status == LQ_OK) {
            status = receive(browse, lq_now_millis() +
                                         (stats.ready > 0 && browse->looked == 0
                                              ? TRANSIT_MILLIS
                                              : LEADER_POLL_MILLIS));
        }
        check_time(browse);
        if (status == LQ_OK && silence_of(browse) > TIMEOUT_MILLIS) {
            lq_error(browse->session->diags, NULL,
                     "cannot count the messages of queue '%s': it has no "
                     "leader that answers",
                     browse->queue->name);
            status = LQ_REFUSED;
        }
    }
    status = status == LQ_OK ? unsubscribe(browse) : status;
    browse->ready = (size_t)stats.ready +
                    lq_min_size(browse->looked, (size_t)stats.consumers);
    return status;
}

/* A consumer would delete an auto-delete queue. */
static enum lq_status check_empty(struct lq_browse *browse)
{
    if (browse->queue->auto_delete == LQ_LIVE_NO) {
        return confirm_empty(browse);
    }
    lq_warning(browse->session->diags, NULL,
               "queue '%s' is empty or has no leader: for this user, only "
               "'--management-url' can tell",
               browse->queue->name);
    return LQ_OK;
}

static bool has_limit(const struct lq_queue_info *queue)
{
    return queue->rules.type == LQ_QUORUM && queue->rules.delivery_limit >= 0;
}

/*
 * The first message has been part of every read that failed. Reading it alone
 * shows whether another failure can be afforded.
 */
static enum lq_status check_head(struct lq_browse *browse, bool *more)
{
    const struct lq_requeue_rules *const rules = &browse->queue->rules;
    const enum lq_status status = read_batch(browse, 1, more);
    const int64_t count = browse->highest_count;
    /* where reads count, each one that succeeds leaves a delivery in reserve */
    const bool exhausted =
        browse->queue->cost.kind == LQ_COST_SPENT
            ? count == rules->delivery_limit && browse->ready > 1
            : lq_is_near_limit(rules, count);

    if (status != LQ_OK || count == 0 || count > rules->delivery_limit ||
        !exhausted || browse->session->spend_delivery) {
        return status;
    }
    browse->halted = true;
    return lq_session_refuse_unless(
        browse->session, "--spend-delivery",
        "messages of queue '%s' have had %" PRId64 " deliveries, and failed "
        "reads would delete them at the delivery limit of %" PRId64 "%s",
        browse->queue->name, count, rules->delivery_limit,
        rules->limit_known ? "" : " (assumed without '--management-url')");
}

/* Whether a copy may push out a message that is not read, nor saved. */
static bool is_room_unknown(const struct lq_browse *browse)
{
    return !browse->room.known && lq_copies_may_displace(browse->queue);
}

/* Stops a read that has met copies to make, if the rest might not fit. */
static enum lq_status check_room(struct lq_browse *browse)
{
    if (!browse->requeues_some || browse->rescue.growth_most == 0 ||
        lq_rescue_room_for(&browse->rescue, 0) >= unread(browse)) {
        return LQ_OK;
    }
    browse->halted = true;
    browse->out_of_room = true;
    return LQ_REFUSED;
}

/* The most messages that the next batch may have. */
static size_t step_size(const struct lq_browse *browse)
{
    const uint64_t fit =
        lq_rescue_room_for(&browse->rescue, LQ_COPY_GROWTH_MOST);

    return browse->in_steps && fit < unread(browse) ? (size_t)fit + (fit == 0)
                                                    : unread(browse);
}

/*
 * The broker deletes each message at the limit that is read and not copied. So
 * the first ones are copied at once, and reading ends if that fails.
 */
static enum lq_status check_copies(struct lq_browse *browse)
{
    const struct lq_queue_info *const queue = browse->queue;
    const int64_t most =
        queue->rules.delivery_limit -
        (queue->cost.kind == LQ_COST_SPENT && queue->rules.delivery_limit > 0);
    struct lq_rescue *const rescue = &browse->rescue;

    if (!browse->read_only || !has_limit(queue) ||
        (browse->session->spend_delivery && !queue->rules.limit_known) ||
        browse->highest_count <= most || rescue->copied > 0 ||
        is_room_unknown(browse)) {
        return LQ_OK;
    }
    lq_rescue_copy(rescue);
    if (rescue->uncopied == 0 || rescue->full) {
        return LQ_OK;
    }
    return lq_session_refuse(
        browse->session,
        "stopped reading queue '%s', whose messages have reached the delivery "
        "limit%s; remove the limit, or read as a user who may publish to the "
        "queue",
        queue->name,
        queue->rules.limit_known ? ""
                                 : " (assumed without '--management-url')");
}

static void begin(struct lq_browse *browse)
{
    if (!browse->consumer) {
        browse->consumer = browse->session->consumer;
    }
    lq_array_init(&browse->chosen, sizeof(struct lq_held));
    lq_rescue_init(&browse->rescue, browse->session, browse->queue,
                   browse->consumer);
    browse->rescue.marks = browse->marks;
    browse->rescue.room =
        browse->room.known ? browse->room.value : LQ_UNLIMITED;
    browse->spill.diags = browse->session->diags;
    browse->spill.directory = browse->session->rescue_directory;
    browse->began = lq_now_millis();
    browse->until = browse->began + lq_queue_hold_millis(browse->queue);
    if (browse->queue->rules.type == LQ_QUORUM) {
        browse->rescue.scope =
            browse->read_only ? LQ_RESCUE_ALL : LQ_RESCUE_UNSETTLED;
    }
}

static enum lq_status read_batches(struct lq_browse *browse)
{
    size_t size = browse->first > 0 ? browse->first : FIRST_BATCH;
    bool more = true;
    enum lq_status status = LQ_OK;

    browse->rescue.originals = browse->ready;
    if (browse->read_only && !browse->queue->single_active &&
        has_limit(browse->queue) && must_continue(browse)) {
        status = check_head(browse, &more);
        size = wants_more(browse) ? size - (size > 1)
                                  : next_size(browse, size, browse->began);
    }
    while (status == LQ_OK && more && must_continue(browse)) {
        const uint64_t began = lq_now_millis();

        size = batch_size(browse, lq_min_size(size, step_size(browse)),
                          unread(browse));
        status = check_room(browse);
        if (status == LQ_OK) {
            status = check_copies(browse);
        }
        if (status == LQ_OK) {
            status = read_batch(browse, size, &more);
        }
        size = next_size(browse, size, began);
    }
    return status == LQ_OK ? check_room(browse) : status;
}

void lq_warn_of_consumers(const struct lq_session *session, const char *queue)
{
    lq_warning(session->diags, NULL,
               "somebody consumes queue '%s': the messages that they hold "
               "are left out",
               queue);
}

enum lq_status lq_browse_collect(struct lq_browse *browse)
{
    const struct lq_queue_info *const queue = browse->queue;
    enum lq_status status = LQ_OK;

    begin(browse);
    browse->ready = (size_t)queue->stats.ready;
    if (queue->auto_delete == LQ_LIVE_YES && queue->stats.ready > 0) {
        return lq_session_refuse(browse->session,
                                 "queue '%s' is auto-delete: reading would "
                                 "delete the queue with its messages",
                                 queue->name);
    }
    /* without the lock, the consumer is most likely the run that has it */
    if (browse->session->lock && queue->stats.consumers > 0) {
        lq_warn_of_consumers(browse->session, queue->name);
    }
    if (queue->rules.type == LQ_QUORUM && !lq_stats_are_proven(&queue->stats) &&
        wants_more(browse)) {
        status = check_empty(browse);
    }
    if (status == LQ_OK) {
        status = read_batches(browse);
    }
    return status == LQ_OK ? browse->failure : status;
}

enum lq_status lq_browse_follow(struct lq_browse *browse)
{
    browse->marks = true;
    begin(browse);
    browse->follows = true;
    const enum lq_status status = subscribe(browse, LQ_PREFETCH_MAX);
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
            ++browse->ack_frames;
        }
        browse->acked_to += multiple;
        ++browse->acked;
        lq_rescue_forget(&browse->rescue, tag);
        if (browse->rescue.room != LQ_UNLIMITED) {
            browse->rescue.room += held_at(browse, at)->body;
        }
    }
    return status;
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
                   forced ? "up to " : "", messages, browse->queue->name,
                   queue->rules.delivery_limit,
                   queue->rules.limit_known ? "" : " unless configured");
    } else if (forced) {
        lq_warning(diags, NULL,
                   "the broker requeues up to %s of queue '%s'; %s", messages,
                   browse->queue->name,
                   queue->cost.kind == LQ_COST_SPENT
                       ? "that counts towards its delivery limit, if it has one"
                       : "no delivery limit applies");
    }
}

static size_t unsettled(const struct lq_browse *browse)
{
    const size_t delivered = (size_t)lq_max(browse->requested, browse->looked);

    return delivered - browse->acked - browse->rescue.copied;
}

/* A follower ends last, so its line has the cost of both. */
static void report_once(const struct lq_browse *browse, bool forced)
{
    const size_t held = unsettled(browse) + browse->unreported;

    forced = forced && unsettled(browse) > 0;
    if (browse->follower && !forced) {
        browse->follower->unreported = held;
    } else if (held > 0) {
        report_cost(browse, held, forced);
    }
}

/* Holds more ready messages, none of which is wanted; SIZE_MAX: all. */
static enum lq_status hold_more(struct lq_browse *browse, size_t most)
{
    struct lq_queue_stats stats;
    enum lq_status status =
        lq_queue_stats_read(browse->session, browse->queue->name, &stats);
    const size_t end = browse->looked + lq_min_size(most, (size_t)stats.ready);
    bool more = !browse->queue->single_active || unsettled(browse) == 0;

    browse->failure = LQ_REFUSED;
    browse->rescue.behind = browse->follows;
    /* without a disk, memory is spent only to make room for copies */
    while (status == LQ_OK && more && browse->looked < end &&
           (!browse->rescue.spill_failed || browse->rescue.full)) {
        status = read_batch(
            browse, batch_size(browse, SIZE_MAX, end - browse->looked), &more);
    }
    return status;
}

/*
 * A channel holds acknowledgements back while many are in flight, and closing
 * it drops them. It has passed them on once the queue has answered a
 * basic.consume.
 */
static enum lq_status flush_acks(struct lq_browse *browse)
{
    const size_t batches = browse->batches;
    enum lq_status status = hold_more(browse, 1);

    if (status != LQ_OK || browse->batches > batches) {
        return status;
    }
    status = subscribe(browse, 1);
    return status == LQ_OK ? unsubscribe(browse) : status;
}

/* With a delivery limit of 0 or 1, reading a copy uses up its reserve. */
static bool can_hold_copies(const struct lq_browse *browse)
{
    return browse->queue->cost.kind != LQ_COST_SPENT ||
           !lq_is_near_limit(&browse->queue->rules, 0);
}

/*
 * Dead-lettering can fill a quorum queue beyond its length limit, so the copies
 * may need room. Messages that are held do not count towards that limit.
 */
static enum lq_status copy_endangered(struct lq_browse *browse)
{
    struct lq_rescue *const rescue = &browse->rescue;
    bool may_help = browse->queue->rules.delivery_limit > 0;
    enum lq_status status = LQ_OK;

    /* what is held cannot be pushed out before it is saved */
    if (is_room_unknown(browse) && rescue->growth_due > 0 && !browse->halted) {
        status = hold_more(browse, SIZE_MAX);
    }
    lq_rescue_copy(rescue);
    while (status == LQ_OK && rescue->full && may_help) {
        const size_t copied = rescue->copied;

        status = hold_more(browse, SIZE_MAX);
        if (status == LQ_OK) {
            lq_rescue_copy(rescue);
        }
        may_help = rescue->copied > copied;
    }
    return status;
}

/*
 * Where reads count, copies are due again and again. Putting them in order
 * would make every later read hold, and then copy, the whole queue.
 */
static bool leaves_copies_at_tail(const struct lq_browse *browse)
{
    return browse->may_rotate && browse->enough &&
           browse->queue->cost.kind == LQ_COST_SPENT &&
           browse->rescue.copies_held == 0 &&
           unread(browse) > ORDER_HOLD_MOST && unread(browse) > browse->looked;
}

/* `*out`: how many more to hold, so that no copy is behind a later message. */
static enum lq_status count_overtakers(struct lq_browse *browse, size_t *out)
{
    const struct lq_rescue *const rescue = &browse->rescue;
    const size_t waiting = rescue->copied - rescue->copies_held;
    struct lq_queue_stats stats = {0};
    enum lq_status status = LQ_OK;

    *out = 0;
    if (waiting > 0 && leaves_copies_at_tail(browse)) {
        browse->rescue.at_tail = true;
        browse->reordered = true;
    } else if (waiting > 0 && rescue->copies_held == 0 &&
               !can_hold_copies(browse)) {
        *out = unread(browse);
        browse->reordered |= rescue->mixed;
    } else if (waiting > 0) {
        status =
            lq_queue_stats_read(browse->session, browse->queue->name, &stats);
        *out = stats.ready > waiting || lq_order_needs_copies(rescue) ? SIZE_MAX
                                                                      : 0;
    }
    return status;
}

/* Copies what is endangered, and holds what it takes to keep the order. */
static enum lq_status protect(struct lq_browse *browse)
{
    enum lq_status status = LQ_OK;
    size_t more = 0;

    for (size_t round = 0; status == LQ_OK; ++round) {
        status = copy_endangered(browse);
        if (status == LQ_OK) {
            status = count_overtakers(browse, &more);
        }
        /* where copies fail, reading on would have more messages deleted */
        if (status != LQ_OK || more == 0 || round == COPY_ROUNDS ||
            browse->halted || browse->rescue.uncopied > 0) {
            break;
        }
        status = hold_more(browse, more);
    }
    browse->reordered |= more > 0;
    return status;
}

/* Describes the requeue of all that is unsettled, as if nothing else happened.
 */
static struct lq_requeue expect_requeue(struct lq_browse *browse)
{
    const size_t held = unsettled(browse);
    const size_t total =
        browse->ready - lq_min_size(browse->ready, browse->acked);

    return (struct lq_requeue){
        .rescue = &browse->rescue,
        .before.ready = total - lq_min_size(total, held),
        .held = held,
        .followers = browse->follower && unsettled(browse->follower) > 0,
        .held_millis = lq_now_millis() - browse->began,
        .counted = browse->queue->cost.kind != LQ_COST_FREE,
        .shared = browse->queue->stats.consumers > 0};
}

/* Counts the queue, which shows whether others have used it during the read. */
static enum lq_status observe(const struct lq_browse *browse,
                              struct lq_requeue *requeue)
{
    const bool quorum = browse->queue->rules.type == LQ_QUORUM;
    const uint64_t expected = requeue->before.ready;
    const enum lq_status status = lq_queue_stats_read(
        browse->session, browse->queue->name, &requeue->before);
    const uint64_t found = requeue->before.ready +
                           (browse->follower ? unsettled(browse->follower) : 0);
    const uint64_t own = quorum ? browse->batches + requeue->followers : 0;

    requeue->joined =
        requeue->before.consumers > own + browse->queue->stats.consumers;
    requeue->shared =
        requeue->before.consumers > own || (quorum && requeue->shared);
    requeue->taken = found < expected ? expected - found : 0;
    requeue->vanished = requeue->taken;
    requeue->arrived = found < expected ? 0 : found - expected;
    return status;
}

/* LQ_REFUSED: the broker has closed the channel. */
static enum lq_status send_requeue(struct lq_browse *browse)
{
    /* with nothing to requeue, closing could only drop acknowledgements */
    const bool closes = browse->queue->cost.by_closing && unsettled(browse) > 0;
    struct lq_answer answer;
    enum lq_status status = LQ_OK;
    bool kept = true;

    if (browse->rescue.copies_held > 0) {
        status = lq_order_restore(&browse->rescue, browse->until, &kept);
    }
    browse->reordered |= !kept;
    if (status == LQ_OK && !closes) {
        status = lq_consumer_put_back(browse->consumer, 0, true);
    }
    if (status == LQ_OK) {
        status = lq_consumer_sync(browse->consumer, &answer);
    }
    return status == LQ_OK && closes
               ? lq_consumer_let_go(browse->consumer, &answer)
               : status;
}

/* `*end` stays as it is unless the requeue is sent. */
static enum lq_status requeue_held(struct lq_browse *browse,
                                   enum lq_requeue_end *end)
{
    struct lq_requeue requeue = expect_requeue(browse);
    const enum lq_status counted = observe(browse, &requeue);
    const enum lq_status status = send_requeue(browse);
    const bool classic = browse->queue->rules.type == LQ_CLASSIC;

    if (status != LQ_OK) {
        return status;
    }
    *end = LQ_REQUEUE_UNSEEN;
    /* a leader would have counted this run's consumers */
    if (counted != LQ_OK ||
        (classic ? requeue.shared
                 : requeue.held > 0 && !lq_stats_are_proven(&requeue.before))) {
        return counted;
    }
    return lq_requeue_await(&requeue, end);
}

/* Looks for the messages that the broker has requeued by itself. */
static enum lq_requeue_end check_forced(struct lq_browse *browse)
{
    struct lq_diags *const diags = browse->session->diags;
    const struct lq_diags before = *diags;
    const size_t refused = browse->session->refused;
    struct lq_requeue requeue = expect_requeue(browse);
    enum lq_requeue_end end = LQ_REQUEUE_UNSEEN;

    if (browse->rescue.file.count == 0 || requeue.held == 0) {
        return LQ_REQUEUE_FORCED;
    }
    requeue.counted = true;
    requeue.forced = true;
    requeue.before.ready = browse->follower ? 0 : requeue.before.ready;
    if (!lq_session_is_cancelled(browse->session) &&
        lq_requeue_await(&requeue, &end) != LQ_OK) {
        lq_diags_rewind(diags, &before); /* the cause has been reported */
        browse->session->refused = refused;
    }
    /* without a count from just before, a shortfall proves nothing */
    return end == LQ_REQUEUE_SHORT || end == LQ_REQUEUE_UNSEEN
               ? LQ_REQUEUE_UNSEEN
               : LQ_REQUEUE_FORCED;
}

/* Stops reading, and does all that must precede the requeue. */
static enum lq_status prepare_requeue(struct lq_browse *browse)
{
    enum lq_status status =
        lq_consumer_is_active(browse->consumer) ? unsubscribe(browse) : LQ_OK;

    if (status == LQ_OK && unsettled(browse) > 0) {
        status = receive(browse, 0); /* notices a lost connection */
    }
    if (status == LQ_OK && unsettled(browse) > 0 &&
        browse->queue->cost.by_closing && browse->ack_frames > ACKS_IN_FLIGHT) {
        status = flush_acks(browse);
    }
    if (status == LQ_OK) {
        status = protect(browse);
    }
    lq_rescue_save(&browse->rescue);
    return status;
}

/* Whether what was read goes behind messages that were requeued earlier. */
static bool stopped_short(const struct lq_browse *browse)
{
    return (browse->halted || browse->rescue.spill_failed) &&
           browse->last_redelivered && unread(browse) > 0;
}

/* Whether it may go ahead of the messages that another run holds. */
static bool overtakes(const struct lq_browse *browse)
{
    return browse->busy && browse->queue->cost.returns_in_line &&
           unsettled(browse) > 0;
}

static enum lq_status finish(struct lq_browse *browse)
{
    const size_t looked = browse->looked;
    enum lq_requeue_end end = LQ_REQUEUE_FORCED;
    enum lq_status status = prepare_requeue(browse);

    if (status == LQ_OK &&
        (unsettled(browse) > 0 || browse->rescue.items.count > 0)) {
        status = requeue_held(browse, &end);
    }
    report_once(browse, end == LQ_REQUEUE_FORCED);
    if (browse->reordered || stopped_short(browse) || overtakes(browse) ||
        (browse->rescue.copied > 0 && status != LQ_OK)) {
        lq_warning(browse->session->diags, NULL,
                   "the order of the messages in queue '%s' may have changed: "
                   "select them by id or digest, not by '--limit'",
                   browse->queue->name);
    }
    end = end == LQ_REQUEUE_FORCED ? check_forced(browse) : end;
    browse->looked = looked; /* without what was held for the copies */
    /* refused: the broker has requeued them already */
    return lq_worse(status == LQ_REFUSED ? LQ_OK : status,
                    lq_rescue_finish(&browse->rescue, end));
}

static enum lq_status finish_follower(struct lq_browse *follower)
{
    const enum lq_status status =
        follower->rescue.session ? finish(follower) : LQ_OK;

    lq_consumer_close(follower->consumer);
    /* the broker requeues what a lost connection held */
    return status == LQ_LOST && follower->rescue.deleted == 0 ? LQ_OK : status;
}

enum lq_status lq_browse_adopt(struct lq_browse *browse,
                               struct lq_browse *follower)
{
    if (follower->rescue.session && browse->rescue.session &&
        unsubscribe(follower) == LQ_OK) {
        browse->follower =
            lq_alloc(browse->session->diags->arena, sizeof(*follower));
    }
    if (!browse->follower) {
        return finish_follower(follower);
    }
    *browse->follower = *follower;
    browse->follower->enough = true; /* `data` may not live as long */
    return LQ_OK;
}

enum lq_status lq_browse_requeue(struct lq_browse *browse)
{
    enum lq_status status = browse->rescue.session ? finish(browse) : LQ_OK;

    if (browse->follower) {
        status = lq_worse(status, finish_follower(browse->follower));
        browse->follower = NULL;
    }
    if (status == LQ_OK && browse->acked > 0 &&
        browse->queue->rules.type == LQ_CLASSIC) {
        lq_acks_await(browse->session, browse->queue->name);
    }
    return status;
}

bool lq_browse_is_replaced(const struct lq_browse *browse, size_t index)
{
    const struct lq_rescue_item *const item =
        lq_rescue_find(&browse->rescue, held_at(browse, index)->tag);

    return item && item->settled;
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
