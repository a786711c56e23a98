#include "migrate/headroom.h"

#include "base/clock.h"
#include "transfer/depth.h"

/* Without a delivery for this long, the queue has no more. */
#define SILENCE_MILLIS 300

/* Receives up to `most` deliveries, waiting `millis` for each. */
static enum lq_status receive(struct lq_headroom *headroom, size_t index,
                              uint64_t most, uint64_t millis)
{
    struct lq_delivery delivery = {.kind = LQ_DELIVERY};
    enum lq_status status = LQ_OK;

    for (; status == LQ_OK && delivery.kind == LQ_DELIVERY && most > 0 &&
           headroom->credit[index] > 0;
         --most) {
        status = lq_consumer_next(headroom->consumers[index],
                                  lq_now_millis() + millis, &delivery);
        headroom->credit[index] -=
            status == LQ_OK && delivery.kind == LQ_DELIVERY;
    }
    lq_consumer_heartbeat(headroom->consumers[index]);
    return status;
}

enum lq_status lq_headroom_add(struct lq_headroom *headroom, uint64_t messages)
{
    struct lq_session *const session = headroom->session;
    const unsigned prefetch =
        messages < LQ_PREFETCH_MAX ? (unsigned)messages : LQ_PREFETCH_MAX;
    const size_t index = headroom->count;
    struct lq_queue_stats stats;
    struct lq_answer answer;
    enum lq_status status =
        lq_queue_stats_read(session, headroom->queue, &stats);

    if (status == LQ_OK) {
        status = lq_consumer_open(&session->connection, session->diags,
                                  &headroom->consumers[index]);
    }
    if (status == LQ_OK) {
        headroom->credit[headroom->count++] = prefetch;
        status = lq_consumer_start(headroom->consumers[index], headroom->queue,
                                   prefetch, &answer);
    }
    if (status == LQ_OK && answer.kind != LQ_DONE) {
        return lq_session_refuse(
            session,
            "queue '%s' is full, and cannot be consumed to make room: %s",
            headroom->queue, answer.shown ? answer.shown : "");
    }
    for (uint64_t left = stats.ready; status == LQ_OK && left > 0; --left) {
        const uint64_t credit = headroom->credit[index];

        status = receive(headroom, index, 1, SILENCE_MILLIS);
        lq_consumer_heartbeat(session->consumer);
        if (headroom->credit[index] == credit) {
            break;
        }
    }
    return status;
}

enum lq_status lq_headroom_poll(struct lq_headroom *headroom)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < headroom->count && status == LQ_OK; ++i) {
        status = receive(headroom, i, LQ_PREFETCH_MAX, 0);
    }
    return status;
}

/* A quorum queue would requeue deliveries in flight ahead of the others. */
static enum lq_status cancel(struct lq_headroom *headroom, size_t index)
{
    struct lq_surplus surplus;
    struct lq_answer answer;
    enum lq_status status = LQ_OK;

    if (headroom->credit[index] > 0) {
        status = lq_session_sleep(headroom->session, SILENCE_MILLIS);
    }
    if (status == LQ_OK || status == LQ_REFUSED) { /* also when cancelled */
        status = receive(headroom, index, LQ_PREFETCH_MAX, 0);
    }
    return status == LQ_OK
               ? lq_consumer_stop(headroom->consumers[index], &surplus, &answer)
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
        status = cancel(headroom, i);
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
