#include "messages/transfer/drain.h"

#include "broker/redelivered.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "messages/transfer/depth.h"
#include "messages/transfer/mover.h"
#include "messages/transfer/republish.h"
#include "messages/transfer/rescue.h"

#define SLICE_MILLIS 5     /* a wait for confirms while deliveries may arrive */
#define FOLLOW_MILLIS 1    /* the same if each must be forwarded at once */
#define IDLE_MILLIS 50     /* a wait for deliveries */
#define CHECK_MILLIS 500   /* between two passive declares of the source */
#define SETTLE_MILLIS 5000 /* for the source to apply the last settlements */
#define IN_FLIGHT_MILLIS 1000 /* of silence: no delivery is on its way */
#define UNBLOCK_MILLIS 20000  /* more for a follower to end an alarm */
#define FETCH_BYTES ((size_t)8 << 20) /* exceeded by one message at most */

/* A delivery that the mover has been given. */
struct drain_slot {
    struct lq_message message; /* valid until it is published */
    uint64_t tag;              /* 0: acknowledged */
};

/* One subscription to the source. */
struct drain_round {
    struct lq_drain *drain;
    struct lq_session *session;
    struct lq_mover mover;
    struct lq_queue_info queue;
    struct lq_rescue rescue;
    struct lq_arena scratch;                  /* of the messages */
    struct drain_slot slots[LQ_DRAIN_WINDOW]; /* ring, by the mover's index */
    size_t unacked;      /* index of the first unacknowledged message */
    uint64_t received;   /* deliveries */
    uint64_t dropped;    /* of those */
    uint64_t backlog;    /* ready messages at the last count */
    uint64_t goal;       /* `received` at which to count again */
    uint64_t checked_at; /* time of the last count */
    uint64_t by_name_at; /* time of the last message by name */
    uint64_t busy_at;    /* when the mover last had work */
    bool ends_at_goal;   /* without another count */
    bool is_followed;    /* to the end: the follower is done */
    enum lq_status failure;
};

static struct drain_slot *slot_at(struct drain_round *round, size_t index)
{
    return &round->slots[index % LQ_DRAIN_WINDOW];
}

static enum lq_status prepare(void *data, size_t index,
                              struct lq_arena *scratch, struct lq_message *out)
{
    (void)scratch;
    *out = slot_at(data, index)->message;
    return LQ_OK;
}

/* Sends one basic.ack for the range, unless an earlier message is open. */
static enum lq_status ack(void *data, size_t first, size_t count)
{
    struct drain_round *const round = data;
    const bool multiple = first == round->unacked;
    const size_t end = first + count;
    enum lq_status status = LQ_OK;

    for (size_t i = first; i < end && status == LQ_OK; ++i) {
        if (!multiple || i + 1 == end) {
            status = lq_consumer_ack(round->session->consumer,
                                     slot_at(round, i)->tag, multiple);
        }
        lq_rescue_forget(&round->rescue, slot_at(round, i)->tag);
        slot_at(round, i)->tag = 0;
    }
    while (round->unacked < round->mover.count &&
           slot_at(round, round->unacked)->tag == 0) {
        ++round->unacked;
    }
    return status;
}

/* A temporary queue, which the survey lacks, has no low delivery limit. */
static bool is_surveyed_quorum(const struct drain_round *round)
{
    const struct lq_live_queue *const queue =
        round->session->surveyed
            ? lq_live_queue(&round->session->live, round->drain->from)
            : NULL;

    return queue && lq_str_equal_or_null(queue->type, "quorum");
}

/* With a delivery limit of 0, even the first requeue deletes a message. */
static enum lq_status note_delivery(struct drain_round *round,
                                    const struct lq_delivery *delivery)
{
    enum lq_status status = LQ_OK;

    ++round->received;
    if (delivery->message.exchange.length == 0) {
        round->by_name_at = lq_now_millis();
    }
    if (lq_delivery_count(delivery) == 0 && !is_surveyed_quorum(round)) {
        return LQ_OK;
    }
    if (!round->queue.name) {
        status = lq_queue_info_read(round->session, round->drain->from,
                                    LQ_QUORUM, &round->queue);
    }
    return status == LQ_OK ? lq_rescue_note(&round->rescue, delivery) : status;
}

static enum lq_status accept_delivery(struct drain_round *round,
                                      const struct lq_delivery *delivery)
{
    const struct lq_drain *const drain = round->drain;
    struct lq_arena *const scratch = &round->scratch;
    struct lq_message message = delivery->message;
    bool drop = false;
    enum lq_status status = note_delivery(round, delivery);

    lq_message_copy(&message, scratch);
    if (status == LQ_OK && !scratch->failed) {
        status = drain->prepare(drain->data, &message, scratch, &drop);
    }
    if (status != LQ_OK || scratch->failed) {
        return lq_arena_status(scratch, status);
    }
    if (drop) {
        ++round->dropped;
        lq_rescue_forget(&round->rescue, delivery->tag);
        return lq_consumer_ack(round->session->consumer, delivery->tag, false);
    }
    *slot_at(round, round->mover.count++) =
        (struct drain_slot){message, delivery->tag};
    return LQ_OK;
}

static bool has_free_slot(const struct drain_round *round)
{
    return round->mover.count - round->unacked < round->mover.pace.window;
}

/* Takes the deliveries that have arrived, once the last ones are published. */
static enum lq_status fetch(struct drain_round *round)
{
    struct lq_consumer *const consumer = round->session->consumer;
    const struct lq_mover *const mover = &round->mover;
    const uint64_t end = round->received + (mover->pace.window + 1) / 2;
    uint64_t until =
        lq_mover_is_idle(mover) ? lq_now_millis() + IDLE_MILLIS : 0;
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;
    size_t bytes = 0;

    if (mover->counts.published < mover->count) {
        return LQ_OK;
    }
    lq_arena_free(&round->scratch);
    while (status == LQ_OK && has_free_slot(round) && round->received < end &&
           bytes < FETCH_BYTES) {
        status = lq_consumer_next(consumer, until, &delivery);
        if (status != LQ_OK || delivery.kind == LQ_NO_DELIVERY) {
            break;
        }
        if (delivery.kind != LQ_DELIVERY) {
            return lq_session_refuse(
                round->session,
                "the broker no longer delivers from queue '%s': %s",
                round->drain->from,
                delivery.shown ? delivery.shown : "it cancelled the consumer");
        }
        status = accept_delivery(round, &delivery);
        bytes += delivery.message.body.length;
        until = 0;
    }
    return status;
}

/* How long the source has sent nothing although the window was open. */
static uint64_t source_silence(const struct drain_round *round)
{
    const uint64_t heard = lq_consumer_heard(round->session->consumer);

    return lq_now_millis() - lq_max(heard, round->busy_at);
}

/* Counts the source, and cancels the consumer once nothing more is wanted. */
static enum lq_status check_source(struct drain_round *round)
{
    struct lq_session *const session = round->session;
    struct lq_drain *const drain = round->drain;
    const uint64_t silence = source_silence(round);
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, drain->from, &stats);
    bool done = stats.ready == 0 && silence >= CHECK_MILLIS;

    round->checked_at = lq_now_millis();
    if (status == LQ_OK && drain->tick) {
        status = drain->tick(drain->data);
    }
    /* a leader would have counted this consumer */
    if (status != LQ_OK || (stats.exists && !lq_stats_are_proven(&stats))) {
        return status;
    }
    if (stats.consumers > 1) {
        drain->end = LQ_DRAIN_IN_USE;
        return lq_session_busy(session,
                               "somebody else has begun to consume queue '%s'",
                               drain->from);
    }
    if (drain->follower) {
        round->backlog = stats.ready;
        round->goal = round->received + stats.ready;
        return LQ_OK;
    }
    if (round->received >= round->goal) {
        done = stats.ready == 0 ||
               (drain->is_fed && stats.ready >= round->backlog);
        round->backlog = stats.ready;
        round->goal = done ? UINT64_MAX : round->received + stats.ready;
    }
    return done ? lq_consumer_cancel(session->consumer) : LQ_OK;
}

static enum lq_status check_progress(struct drain_round *round)
{
    struct lq_session *const session = round->session;
    const struct lq_mover *const mover = &round->mover;
    const uint64_t timeout = session->connection.answer_timeout_millis;
    const uint64_t now = lq_now_millis();
    const bool follows = round->drain->follower != NULL;

    if (mover->alarm && !follows) {
        round->drain->end = LQ_DRAIN_BLOCKED;
        return lq_session_refuse(
            session, "the broker is blocked by an alarm (%s)", mover->alarm);
    }
    if (!lq_mover_is_idle(mover) || (follows && round->backlog == 0)) {
        round->busy_at = now;
    }
    if (lq_publisher_in_flight(mover->publisher) > 0 &&
        now - lq_publisher_active_at(mover->publisher) > timeout) {
        return lq_session_refuse(
            session, "the broker confirms no messages for queue '%s'",
            round->drain->to);
    }
    if (source_silence(round) > timeout) {
        return lq_session_refuse(
            session, "queue '%s' has messages that the broker does not deliver",
            round->drain->from);
    }
    if (round->ends_at_goal && round->received >= round->goal) {
        round->goal = UINT64_MAX;
        return lq_consumer_cancel(session->consumer);
    }
    return (round->received >= round->goal && !follows) ||
                   now - round->checked_at >= CHECK_MILLIS
               ? check_source(round)
               : LQ_OK;
}

/* Tells the follower how the drain stands, and ends the drain if it says so. */
static void ask_follower(struct drain_round *round)
{
    const struct lq_follower *const follower = round->drain->follower;
    struct lq_consumer *const consumer = round->session->consumer;
    struct lq_mover *const mover = &round->mover;
    const struct lq_drain_state state = {
        .backlog = round->backlog,
        .by_name_at = round->by_name_at,
        .is_idle = lq_mover_is_idle(mover),
        .is_blocked = mover->alarm && !lq_mover_is_idle(mover),
        .is_cancelled = round->is_followed,
        .is_stopping = mover->stop != LILYQ_DLQ_NO_STOP};
    bool is_done = false;
    enum lq_status status = follower->follow(follower->data, &state, &is_done);

    if (status == LQ_OK && is_done && !round->is_followed) {
        round->is_followed = true;
        status = lq_consumer_cancel(consumer);
    }
    if (status != LQ_OK && round->failure == LQ_OK) {
        round->failure = status;
        lq_mover_stop(mover, LILYQ_DLQ_STOPPED, NULL);
    }
}

/* After a failure of the source, the confirms in flight are still collected. */
static void feed(struct drain_round *round)
{
    const struct lq_session *const session = round->session;
    const size_t binds = session->binds;

    round->failure = check_progress(round);
    if (round->failure == LQ_OK) {
        round->failure = fetch(round);
    }
    if (round->failure == LQ_OK && session->binds > binds &&
        session->connection.barrier) {
        round->failure = lq_publisher_catch_up(round->mover.publisher,
                                               session->connection.barrier);
    }
    if (round->failure != LQ_OK) {
        lq_mover_stop(&round->mover, LILYQ_DLQ_STOPPED, NULL);
    }
}

static enum lq_status move(struct drain_round *round)
{
    struct lq_consumer *const consumer = round->session->consumer;
    struct lq_mover *const mover = &round->mover;
    const uint64_t slice =
        round->drain->follower ? FOLLOW_MILLIS : SLICE_MILLIS;
    enum lq_status status = lq_mover_start(mover);

    while (status == LQ_OK &&
           (!lq_mover_is_idle(mover) || (mover->stop == LILYQ_DLQ_NO_STOP &&
                                         lq_consumer_is_active(consumer)))) {
        const uint64_t received = round->received;

        if (mover->stop == LILYQ_DLQ_NO_STOP) {
            feed(round);
        }
        lq_consumer_heartbeat(consumer);
        status = lq_mover_step(mover, round->received > received ||
                                              lq_mover_is_idle(mover)
                                          ? 0
                                          : lq_now_millis() + slice);
        if (status == LQ_OK && round->drain->follower) {
            ask_follower(round);
        }
    }
    return lq_mover_finish(mover, status);
}

/* Reports why the mover stopped. */
static void explain(const struct drain_round *round)
{
    struct lq_drain *const drain = round->drain;
    const enum lilyq_dlq_stop stop = round->mover.stop;
    const char *const reason =
        round->mover.reason ? round->mover.reason : "a channel was closed";

    if (stop == LILYQ_DLQ_STOPPED) {
        drain->end = LQ_DRAIN_CANCELLED;
    } else if (stop == LILYQ_DLQ_FULL) {
        drain->end = LQ_DRAIN_FULL;
        if (!drain->may_fill) {
            lq_session_refuse(drain->session, "queue '%s' is full", drain->to);
        }
    } else if (stop == LILYQ_DLQ_UNROUTED) {
        drain->end = LQ_DRAIN_UNROUTABLE;
        lq_session_refuse(drain->session,
                          "messages do not reach queue '%s': %s", drain->to,
                          reason);
    } else if (stop == LILYQ_DLQ_UNFIT) {
        drain->end = LQ_DRAIN_TOO_LARGE; /* the publisher has said why */
    } else if (stop == LILYQ_DLQ_CLOSED) {
        drain->end = lq_size_limit_in(reason) == UINT64_MAX
                         ? LQ_DRAIN_FAILED
                         : LQ_DRAIN_TOO_LARGE;
        lq_session_refuse(drain->session, "cannot publish to queue '%s': %s",
                          drain->to, reason);
    }
}

/*
 * Requeues what is left, and waits until the source has applied all
 * settlements: a quorum queue counts a cancelled consumer until then, and
 * closing the channel earlier could discard acknowledgements. Before 4.3, only
 * closing the channel requeues in order.
 */
static enum lq_status settle_source(const struct drain_round *round, bool *left)
{
    struct lq_consumer *const consumer = round->session->consumer;
    const bool by_nack =
        lq_broker_does(round->session->version, LQ_DOES_NACK_IS_FREE);
    const uint64_t until = lq_now_millis() + SETTLE_MILLIS;

    for (;;) {
        struct lq_surplus surplus = {0};
        struct lq_answer counted = {0};
        struct lq_answer stopped;
        enum lq_status status =
            *left && by_nack ? lq_consumer_put_back(consumer, 0, true) : LQ_OK;

        if (status == LQ_OK) {
            status = lq_consumer_sync(consumer, &counted);
        }
        if (status == LQ_OK) {
            /* deliveries of a quorum queue can follow basic.cancel-ok */
            status = lq_consumer_stop(consumer, &surplus, &stopped);
        }
        *left |= surplus.count > 0;
        if (status != LQ_OK || counted.consumers == 0 || (*left && !by_nack) ||
            round->drain->end == LQ_DRAIN_IN_USE || lq_now_millis() > until) {
            return status;
        }
        lq_sleep(SLICE_MILLIS);
    }
}

/* A closed channel requeues later; the next drain must not find a consumer. */
static enum lq_status await_requeue(const struct drain_round *round)
{
    const uint64_t until = lq_now_millis() + SETTLE_MILLIS;
    struct lq_queue_stats stats = {.exists = true};
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && stats.exists &&
           (stats.consumers > 0 || stats.ready == 0) &&
           lq_now_millis() < until) {
        lq_sleep(SLICE_MILLIS);
        status =
            lq_queue_stats_read(round->session, round->drain->from, &stats);
    }
    return status;
}

/* Takes deliveries without moving them, until `total` are received. */
static enum lq_status receive_rest(struct drain_round *round, uint64_t total)
{
    struct lq_consumer *const consumer = round->session->consumer;
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;

    round->busy_at = lq_now_millis();
    while (status == LQ_OK && lq_consumer_is_active(consumer) &&
           round->received < total && source_silence(round) < SETTLE_MILLIS) {
        status = lq_consumer_next(consumer, lq_now_millis() + IDLE_MILLIS,
                                  &delivery);
        if (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
            status = note_delivery(round, &delivery);
        }
    }
    return status;
}

/*
 * Cancels the consumer, and rescues what a requeue would delete. The prefetch
 * must fill first: a quorum queue's deliveries that cross the cancellation are
 * requeued by the broker, ahead of older messages.
 */
static enum lq_status stop_consuming(struct drain_round *round,
                                     struct lq_surplus *surplus)
{
    struct lq_consumer *const consumer = round->session->consumer;
    const uint64_t filled =
        round->mover.counts.acked + round->dropped + round->mover.pace.window;
    struct lq_answer answer;
    enum lq_status status = receive_rest(round, lq_min(filled, round->goal));

    if (status == LQ_OK) {
        status = lq_consumer_cancel(consumer);
    }
    if (status == LQ_OK) {
        status = receive_rest(round, UINT64_MAX);
    }
    status = lq_worse(status, lq_consumer_stop(consumer, surplus, &answer));
    if (status == LQ_OK && answer.kind == LQ_DONE) {
        lq_rescue_copy(&round->rescue);
        round->drain->reordered |= round->rescue.copied > 0;
    }
    return status;
}

/*
 * Requeues what was not moved and closes the channel, since the next queue of
 * this name may be of another type. The channel of an emptied classic queue is
 * closed later. `*left`: there was something to requeue.
 */
static enum lq_status unsubscribe(struct drain_round *round, bool *left)
{
    struct lq_consumer *const consumer = round->session->consumer;
    const uint64_t settled = round->mover.counts.acked + round->dropped;
    struct lq_surplus surplus = {0};
    struct lq_answer answer;
    enum lq_status status = stop_consuming(round, &surplus);
    const uint64_t taken = round->received + surplus.count;

    *left = taken > settled;
    lq_redelivered_note(round->session->client, round->drain->from, taken,
                        taken - settled);
    if (status == LQ_OK) {
        status = settle_source(round, left);
    }
    if (status == LQ_OK && !*left && round->drain->is_classic) {
        lq_consumer_keep(consumer);
    } else if (status == LQ_OK) {
        status = *left ? lq_consumer_let_go(consumer, &answer)
                       : lq_consumer_leave(consumer);
    }
    if (status == LQ_OK && *left && round->drain->end != LQ_DRAIN_IN_USE) {
        status = await_requeue(round);
    }
    if (lq_rescue_finish(&round->rescue, status == LQ_OK
                                             ? LQ_REQUEUE_SENT
                                             : LQ_REQUEUE_FORCED) != LQ_OK) {
        round->drain->end = LQ_DRAIN_FAILED;
        return lq_worse(status, LQ_REFUSED);
    }
    return status == LQ_REFUSED ? LQ_OK : status; /* it was closed already */
}

/* A queue with a single active consumer refuses an exclusive one. */
static enum lq_status subscribe(const struct drain_round *round)
{
    struct lq_session *const session = round->session;
    const char *const from = round->drain->from;
    const unsigned prefetch = (unsigned)round->mover.pace.window;
    const struct lq_live_queue *const queue =
        session->surveyed ? lq_live_queue(&session->live, from) : NULL;
    const struct lq_live_argument *const single =
        queue ? lq_live_argument(&queue->arguments, "x-single-active-consumer")
              : NULL;
    struct lq_answer answer;

    if (round->drain->is_classic) {
        lq_consumer_reuse(session->consumer);
    }
    const enum lq_status status =
        single && single->number
            ? lq_consumer_start(session->consumer, from, prefetch, &answer)
            : lq_consumer_start_alone(session->consumer, from, prefetch,
                                      &answer);

    return status == LQ_OK && answer.kind != LQ_DONE
               ? lq_session_busy(session, "cannot take over queue '%s': %s",
                                 from, answer.shown ? answer.shown : "")
               : status;
}

static enum lq_status consume(struct drain_round *round, bool *left)
{
    const struct lq_mover_counts *const counts = &round->mover.counts;
    struct lq_drain *const drain = round->drain;
    const uint64_t prefetch = round->mover.pace.window;
    struct lq_queue_stats unsent = {.exists = false};
    enum lq_status status = subscribe(round);

    if (status != LQ_OK) {
        return status;
    }
    /* only a leader accepts a consumer, and it fills the prefetch at once */
    if (drain->doubts_count) {
        status = lq_queue_stats_read(round->session, drain->from, &unsent);
    }
    round->busy_at = lq_now_millis();
    round->checked_at = round->busy_at;
    lq_rescue_init(&round->rescue, round->session, &round->queue,
                   round->session->consumer);
    round->rescue.by_name = true;
    if (status != LQ_OK) {
        return lq_worse(status, unsubscribe(round, left));
    }
    status = move(round);
    if (drain->doubts_count) {
        drain->found = unsent.ready + lq_min(round->received, prefetch);
        drain->doubts_count = false;
    }
    if (round->failure == LQ_OK) {
        explain(round);
    } else if (status == LQ_REFUSED) {
        status = round->failure;
    }
    drain->moved += counts->confirmed;
    drain->nacked += counts->nacked;
    drain->dropped += round->dropped;
    drain->doubtful += counts->doubtful + counts->confirmed - counts->acked;
    drain->reordered |= counts->acked > round->unacked;
    return lq_worse(status, unsubscribe(round, left));
}

/* Takes over the publisher of the last drain, or opens one. */
static enum lq_status take_publisher(struct lq_session *session,
                                     struct lq_publisher **out)
{
    const struct lq_binding *const barrier = session->connection.barrier;
    struct lq_publisher *const last = session->publisher;

    session->publisher = NULL;
    if (last && lq_publisher_reuse(last)) {
        *out = last;
        return barrier ? lq_publisher_catch_up(last, barrier) : LQ_OK;
    }
    lq_publisher_close(last);
    return lq_publisher_open(&session->connection, session->diags, out);
}

/* `ready` messages were counted; 0: at least one is expected. */
static enum lq_status run_round(struct lq_drain *drain, uint64_t ready,
                                bool *left)
{
    static const struct lq_mover_callbacks callbacks = {.prepare = prepare,
                                                        .ack = ack};
    struct lq_session *const session = drain->session;
    const struct lilyq_hooks hooks = {.stop = session->hooks->stop,
                                      .data = session->hooks->data};
    const size_t window = drain->window ? drain->window : LQ_DRAIN_WINDOW;
    struct drain_round round = {
        .drain = drain,
        .session = session,
        .mover = {.callbacks = &callbacks,
                  .data = &round,
                  .hooks = &hooks,
                  .arena = session->diags->arena,
                  .extra_grace_millis = drain->follower ? UNBLOCK_MILLIS : 0,
                  .pace = {.window = window,
                           .flight = window,
                           .until = LQ_NEVER}},
        .backlog = lq_max(ready, 1),
        .goal = lq_max(ready, 1),
        /* a full window would have deliveries cross the cancellation */
        .ends_at_goal = drain->is_recounted && ready > 0 && ready < window / 2,
    };
    enum lq_status status = take_publisher(session, &round.mover.publisher);

    lq_arena_init(&round.scratch);
    if (status == LQ_OK) {
        status = consume(&round, left);
    }
    if (status == LQ_OK && session->shares_publisher) {
        session->publisher = round.mover.publisher;
    } else {
        lq_publisher_close(round.mover.publisher);
    }
    lq_arena_free(&round.scratch);
    return status;
}

enum lq_status lq_drain_run(struct lq_drain *drain)
{
    struct lq_queue_stats stats =
        drain->count ? *drain->count : (struct lq_queue_stats){.ready = 0};
    enum lq_status status =
        drain->count ? LQ_OK
                     : lq_queue_stats_read(drain->session, drain->from, &stats);
    bool left = false;

    drain->end = LQ_DRAIN_FAILED;
    if (status == LQ_OK && stats.consumers > 0) {
        drain->end = LQ_DRAIN_IN_USE;
        return lq_session_busy(drain->session,
                               "queue '%s' has a consumer: stop it first",
                               drain->from);
    }
    if (status == LQ_OK &&
        (stats.ready > 0 || (stats.exists && drain->doubts_zero))) {
        status = run_round(drain, stats.ready, &left);
    }
    while (status == LQ_OK && left && !drain->is_fed) {
        status = run_round(drain, 0, &left);
    }
    if (status == LQ_OK) {
        drain->end = LQ_DRAIN_DONE;
    }
    /* marked messages may also have expired */
    if (status == LQ_OK && !left) {
        lq_redelivered_note(drain->session->client, drain->from, UINT64_MAX, 0);
    }
    return status;
}
