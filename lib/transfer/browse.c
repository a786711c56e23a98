#include "transfer/browse.h"

#include "base/clock.h"
#include "base/text.h"

#include <poll.h>
#include <string.h>

#define PORTION 1000        /* letters to ask for at first */
#define PORTION_MILLIS 1000 /* that later portions may take */
#define SILENCE_MILLIS 1000 /* then the broker is asked what is left */
/* What is not ready may be on its way for so long; heartbeats are longer apart.
 */
#define TRAVEL_MILLIS 4000
/* A quorum queue reads all that it is asked for before it sends the first. */
#define QUORUM_PORTION_MOST 4000
#define PATIENCE_MILLIS 30000 /* for letters that it says are there */
#define RETURN_MILLIS 5000    /* until one more letter is in its queue again */
#define RETURN_PAUSE_MILLIS 5

/* Letters that are asked for together. */
struct portion {
    size_t size;
    size_t taken;
    uint64_t patience; /* for the next one, until that moment */
};

static const struct lq_held *held_at(const struct lq_browse *browse,
                                     size_t index)
{
    return (const struct lq_held *)browse->chosen.items + index;
}

static const char *queue_of(const struct lq_browse *browse)
{
    return browse->queue->name;
}

enum lq_status lq_browse_revoked(const struct lq_browse *browse,
                                 const struct lq_delivery *delivery)
{
    (void)lq_error(browse->session->diags, NULL,
                   "the broker took back the letters of queue '%s': %s",
                   queue_of(browse),
                   delivery->shown ? delivery->shown
                                   : "it was deleted, or they were held for "
                                     "too long");
    return LQ_REFUSED;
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

/* Whether letters are still being looked at, not just held. */
static bool is_looking(const struct lq_browse *browse)
{
    return !browse->enough && browse->failure == LQ_OK;
}

static void take(struct lq_browse *browse, const struct lq_delivery *delivery)
{
    const struct lilyq_hooks *const hooks = browse->session->hooks;
    enum lq_choice choice = LQ_CHOICE_PASS;

    ++browse->looked;
    browse->last_was_back = delivery->redelivered;
    if (!is_looking(browse)) {
        return;
    }
    browse->failure = browse->choose(browse->data, &delivery->message, &choice);
    browse->enough = choice == LQ_CHOICE_ENOUGH;
    if (browse->failure == LQ_OK && choice != LQ_CHOICE_PASS) {
        browse->failure = keep(browse, delivery);
    }
    if (hooks->progress) {
        hooks->progress(hooks->data, browse->looked,
                        browse->queue->stats.ready);
    }
}

/* How long nothing at all has come in, not even a part of a letter. */
static uint64_t silence_of(const struct lq_browse *browse)
{
    return lq_now_millis() - lq_consumer_heard(browse->session->consumer);
}

/*
 * Nothing came for a while: `*left` is false when nothing is there that could.
 */
static enum lq_status ask_why(const struct lq_browse *browse,
                              const struct portion *portion, bool *left)
{
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(browse->session, queue_of(browse), &stats);

    *left = status != LQ_OK ||
            (stats.exists &&
             (stats.ready > 0 || silence_of(browse) < TRAVEL_MILLIS));
    return status == LQ_OK && *left && lq_now_millis() > portion->patience
               ? lq_session_refuse(
                     browse->session,
                     "queue '%s' has letters that the broker does "
                     "not deliver: another consumer may be its "
                     "single active one",
                     queue_of(browse))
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
            "reading the letters of queue '%s' takes too long: brokers take "
            "them back after 30 minutes",
            queue_of(browse));
    }
}

/* Takes what comes next; `*left` is false when nothing will. */
static enum lq_status take_next(struct lq_browse *browse,
                                struct portion *portion, bool *left)
{
    const uint64_t until = lq_now_millis() + SILENCE_MILLIS;
    struct lq_delivery delivery;
    const enum lq_status status =
        lq_consumer_next(browse->session->consumer, until, &delivery);

    if (status != LQ_OK) {
        return status;
    }
    if (delivery.kind == LQ_DELIVERY) {
        take(browse, &delivery);
        ++portion->taken;
        portion->patience = until + PATIENCE_MILLIS;
        return LQ_OK;
    }
    if (delivery.kind != LQ_NO_DELIVERY) {
        return lq_browse_revoked(browse, &delivery);
    }
    return silence_of(browse) >= SILENCE_MILLIS ? ask_why(browse, portion, left)
                                                : LQ_OK;
}

static enum lq_status start(const struct lq_browse *browse, size_t size)
{
    struct lq_answer answer;
    const enum lq_status status = lq_consumer_start(
        browse->session->consumer, queue_of(browse), (unsigned)size, &answer);

    return status == LQ_OK && answer.kind != LQ_DONE
               ? lq_session_refuse(
                     browse->session, "cannot read queue '%s': %s",
                     queue_of(browse), answer.shown ? answer.shown : "")
               : status;
}

/*
 * Takes a portion to its end, so that all of it is known to be held; `*left` is
 * false when the queue has no more.
 */
static enum lq_status take_portion(struct lq_browse *browse, size_t size,
                                   bool *left)
{
    struct portion portion = {.size = size,
                              .patience = lq_now_millis() + PATIENCE_MILLIS};
    struct lq_surplus surplus;
    struct lq_answer answer;
    enum lq_status status = start(browse, size);

    while (status == LQ_OK && *left && portion.taken < size) {
        status = take_next(browse, &portion, left);
        check_time(browse);
    }
    return status == LQ_OK
               ? lq_consumer_stop(browse->session->consumer, &surplus, &answer)
               : status;
}

/*
 * Whether to go on: for more letters, or because those that are held would go
 * back behind others.
 */
static bool is_unfinished(const struct lq_browse *browse)
{
    return browse->looked < browse->queue->stats.ready &&
           (is_looking(browse) ||
            (browse->queue->cost.returns_in_line && browse->last_was_back));
}

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/*
 * As many letters as come in PORTION_MILLIS, going by those before. When no
 * more are wanted, a few are enough to find one that was never put back: the
 * fewer are put back now, the fewer the next look must hold.
 */
static size_t next_size(const struct lq_browse *browse, size_t size,
                        uint64_t begun)
{
    const uint64_t took = lq_now_millis() - begun + 1;
    const size_t most = (size_t)(size * PORTION_MILLIS / took) + 1;

    return is_looking(browse) ? most : least(most, browse->looked / 2 + 1);
}

static enum lq_status collect(struct lq_browse *browse)
{
    const size_t most = browse->queue->rules.type == LQ_QUORUM
                            ? QUORUM_PORTION_MOST
                            : LQ_PREFETCH_MAX;
    size_t size = browse->first > 0 ? browse->first : PORTION;
    bool left = true;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && left && is_unfinished(browse)) {
        const uint64_t begun = lq_now_millis();
        const size_t rest = browse->queue->stats.ready - browse->looked;

        size = least(least(size, rest), most);
        status = take_portion(browse, size, &left);
        size = next_size(browse, size, begun);
    }
    return status == LQ_OK ? browse->failure : status;
}

/* Other runs of this program hold the lock as well. */
static void tell_of_others(const struct lq_browse *browse)
{
    const struct lq_session *const session = browse->session;

    if (session->lock && browse->queue->stats.consumers > 0) {
        lq_warning(session->diags, NULL,
                   "somebody consumes queue '%s': the letters that they hold "
                   "are left out",
                   lq_printable(session->diags->arena, queue_of(browse),
                                strlen(queue_of(browse))));
    }
}

enum lq_status lq_browse_collect(struct lq_browse *browse)
{
    tell_of_others(browse);
    lq_array_init(&browse->chosen, sizeof(struct lq_held));
    browse->spill.diags = browse->session->diags;
    browse->until = lq_now_millis() + lq_queue_hold_millis(browse->queue);
    return collect(browse);
}

enum lq_status lq_browse_keepalive(struct lq_browse *browse)
{
    struct lq_delivery delivery;
    const enum lq_status status =
        lq_consumer_next(browse->session->consumer, 0, &delivery);

    return status == LQ_OK && delivery.kind != LQ_NO_DELIVERY
               ? lq_browse_revoked(browse, &delivery)
               : status;
}

/* How many letters from `first` on, before `end`, were delivered in a row. */
static size_t row_of(const struct lq_browse *browse, size_t first, size_t end)
{
    size_t count = 1;

    while (first + count < end && held_at(browse, first + count)->tag ==
                                      held_at(browse, first)->tag + count) {
        ++count;
    }
    return count;
}

enum lq_status lq_browse_ack(struct lq_browse *browse, size_t first,
                             size_t count)
{
    const size_t end = first + count;
    enum lq_status status = LQ_OK;

    for (size_t at = first; at < end && status == LQ_OK;) {
        const bool next = held_at(browse, at)->tag == browse->acked_to + 1;
        const size_t row = next ? row_of(browse, at, end) : 1;
        const uint64_t tag = held_at(browse, at + row - 1)->tag;

        status = lq_consumer_ack(browse->session->consumer, tag, row > 1);
        browse->acked_to = next ? tag : browse->acked_to;
        browse->acked += row;
        at += row;
    }
    return status;
}

/*
 * Waits until the queue has that many letters again, or no more come back:
 * somebody else must have taken some. The next look then finds all of them.
 */
static enum lq_status await_return(const struct lq_browse *browse,
                                   uint64_t ready)
{
    uint64_t until = lq_now_millis() + RETURN_MILLIS;
    struct lq_queue_stats stats = {.exists = true};
    uint64_t most = 0;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && stats.exists && stats.ready < ready &&
           lq_now_millis() < until) {
        (void)poll(NULL, 0, RETURN_PAUSE_MILLIS);
        status = lq_queue_stats_read(browse->session, queue_of(browse), &stats);
        if (stats.ready > most) {
            most = stats.ready;
            until = lq_now_millis() + RETURN_MILLIS;
        }
    }
    return status;
}

/* Whether somebody consumes the queue, and gets what is put back. */
static bool is_shared(const struct lq_browse *browse,
                      const struct lq_queue_stats *stats)
{
    /* a quorum queue counts whoever still holds letters */
    return browse->queue->rules.type == LQ_CLASSIC && stats->consumers > 0;
}

/* Every queue takes letters back with a delay, the more the longer. */
static enum lq_status put_back(const struct lq_browse *browse, size_t held)
{
    struct lq_consumer *const consumer = browse->session->consumer;
    struct lq_answer answer;
    struct lq_queue_stats before;
    const enum lq_status asked =
        lq_queue_stats_read(browse->session, queue_of(browse), &before);
    const enum lq_status status = browse->queue->cost.by_closing
                                      ? lq_consumer_let_go(consumer, &answer)
                                      : lq_consumer_put_back(consumer, 0, true);

    if (status != LQ_OK || asked != LQ_OK) {
        return lq_worse(status, asked);
    }
    return is_shared(browse, &before)
               ? lq_consumer_sync(consumer, &answer)
               : await_return(browse, before.ready + held);
}

enum lq_status lq_browse_requeue(struct lq_browse *browse)
{
    const size_t held = browse->looked - browse->acked;
    enum lq_status status = LQ_OK;

    if (held == 0) {
        return LQ_OK;
    }
    browse->acked = browse->looked;
    status = put_back(browse, held);
    /* refused: the broker has taken them back already */
    return status == LQ_REFUSED ? LQ_OK : status;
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
