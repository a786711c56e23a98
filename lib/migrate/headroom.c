#include "migrate/headroom.h"

#include "base/clock.h"
#include "transfer/depth.h"

/* Without a delivery for this long, the queue has no more. */
#define SILENCE_MILLIS 1000

static enum lq_status fill(const struct lq_headroom *headroom,
                           struct lq_consumer *consumer, unsigned prefetch)
{
    struct lq_delivery delivery = {.kind = LQ_DELIVERY};
    struct lq_answer answer;
    struct lq_queue_stats stats = {.ready = 0};
    enum lq_status status =
        lq_queue_stats_read(headroom->session, headroom->queue, &stats);

    if (status == LQ_OK) {
        status =
            lq_consumer_start(consumer, headroom->queue, prefetch, &answer);
    }
    if (status == LQ_OK && answer.kind != LQ_DONE) {
        return lq_session_refuse(
            headroom->session,
            "queue '%s' is full, and cannot be consumed to make room: %s",
            headroom->queue, answer.shown ? answer.shown : "");
    }
    for (uint64_t left = stats.ready < prefetch ? stats.ready : prefetch;
         status == LQ_OK && left > 0 && delivery.kind == LQ_DELIVERY; --left) {
        status = lq_consumer_next(consumer, lq_now_millis() + SILENCE_MILLIS,
                                  &delivery);
        lq_consumer_heartbeat(headroom->session->consumer);
    }
    return status;
}

enum lq_status lq_headroom_add(struct lq_headroom *headroom, uint64_t messages)
{
    struct lq_session *const session = headroom->session;
    struct lq_consumer *consumer = NULL;
    const enum lq_status status =
        lq_consumer_open(&session->connection, session->diags, &consumer);

    if (status != LQ_OK) {
        return status;
    }
    headroom->consumers[headroom->count++] = consumer;
    return fill(headroom, consumer,
                messages < LQ_PREFETCH_MAX ? (unsigned)messages
                                           : LQ_PREFETCH_MAX);
}

enum lq_status lq_headroom_poll(const struct lq_headroom *headroom)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < headroom->count; ++i) {
        struct lq_delivery delivery = {.kind = LQ_DELIVERY};

        while (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
            status = lq_consumer_next(headroom->consumers[i], 0, &delivery);
        }
    }
    return status;
}

/* A quorum queue would requeue deliveries in flight ahead of the others. */
static enum lq_status cancel(const struct lq_session *session,
                             struct lq_consumer *consumer)
{
    const uint64_t until = lq_now_millis() + SILENCE_MILLIS;
    struct lq_delivery delivery = {.kind = LQ_DELIVERY};
    struct lq_surplus surplus;
    struct lq_answer answer;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
        status = lq_consumer_next(consumer, until, &delivery);
    }
    lq_consumer_heartbeat(session->consumer);
    return status == LQ_OK ? lq_consumer_stop(consumer, &surplus, &answer)
                           : status;
}

/* From 4.3 on a nack counts as no delivery; before, only closing keeps order.
 */
static enum lq_status requeue(const struct lq_session *session,
                              struct lq_consumer *consumer)
{
    struct lq_answer answer;
    enum lq_status status = lq_version_is_from(session->version, 4, 3)
                                ? lq_consumer_put_back(consumer, 0, true)
                                : LQ_OK;

    if (status == LQ_OK) {
        status = lq_consumer_sync(consumer, &answer);
    }
    if (status == LQ_OK) {
        status = lq_consumer_let_go(consumer, &answer);
    }
    return status == LQ_REFUSED ? LQ_OK : status; /* closed by the broker */
}

enum lq_status lq_headroom_release(struct lq_headroom *headroom)
{
    enum lq_status status = LQ_OK;

    /* all stop first, or one would get what another requeues */
    for (size_t i = 0; i < headroom->count && status == LQ_OK; ++i) {
        status = cancel(headroom->session, headroom->consumers[i]);
    }
    for (size_t i = 0; i < headroom->count; ++i) {
        if (status == LQ_OK) {
            status = requeue(headroom->session, headroom->consumers[i]);
        }
        lq_consumer_close(headroom->consumers[i]);
    }
    headroom->count = 0;
    return status;
}
