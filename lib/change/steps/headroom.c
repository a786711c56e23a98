#include "change/steps/headroom.h"

#include "broker/redelivered.h"
#include "core/base/clock.h"
#include "messages/transfer/depth.h"

/* Without a delivery for this long, the queue has no more. */
#define SILENCE_MILLIS 300

/* Attempts in a row that copy nothing. */
#define MAX_STALLS 4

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
        if (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
            --headroom->credit[index];
            lq_redelivered_note(headroom->session->client, headroom->queue, 0,
                                !delivery.redelivered);
            if (headroom->copy_route.source) {
                status = lq_rescue_note(&headroom->rescues[index], &delivery);
            }
        }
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

    if (status == LQ_OK && index == 0 && headroom->copy_route.source) {
        status = lq_queue_info_read(session, headroom->queue, LQ_QUORUM,
                                    &headroom->info);
    }
    if (status == LQ_OK) {
        status = lq_consumer_open(&session->connection, session->diags,
                                  &headroom->consumers[index]);
    }
    if (status == LQ_OK) {
        lq_rescue_init(&headroom->rescues[index], session, &headroom->info,
                       headroom->consumers[index]);
        headroom->rescues[index].route = &headroom->copy_route;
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
    enum lq_status status =
        lq_broker_does(session->version, LQ_DOES_NACK_IS_FREE)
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

/* Copies need room too. With a delivery limit of 0, that would endanger more.
 */
static enum lq_status copy_endangered(struct lq_headroom *headroom,
                                      struct lq_rescue *rescue)
{
    enum lq_status status = lq_headroom_poll(headroom);
    unsigned stalls = 0;

    lq_rescue_copy(rescue);
    while (status == LQ_OK && rescue->full && stalls < MAX_STALLS &&
           headroom->info.rules.delivery_limit > 0) {
        const size_t copied = rescue->copied;
        const size_t last = headroom->count - 1;

        status = lq_headroom_poll(headroom);
        if (status == LQ_OK) {
            status =
                headroom->credit[last] < rescue->uncopied &&
                        headroom->count < LQ_HEADROOM_CONSUMERS
                    ? lq_headroom_add(headroom, LQ_PREFETCH_MAX)
                    : receive(headroom, last, rescue->uncopied, SILENCE_MILLIS);
        }
        lq_rescue_copy(rescue);
        stalls = rescue->copied > copied ? 0 : stalls + 1;
    }
    return status;
}

enum lq_status lq_headroom_release(struct lq_headroom *headroom)
{
    enum lq_status status = LQ_OK;
    enum lq_status rescued = LQ_OK;

    for (size_t i = 0; i < headroom->count && headroom->copy_route.source;
         ++i) {
        rescued =
            lq_worse(rescued, copy_endangered(headroom, &headroom->rescues[i]));
    }
    /* all stop first, or one would get what another requeues */
    for (size_t i = 0; i < headroom->count && status == LQ_OK; ++i) {
        status = cancel(headroom, i);
    }
    for (size_t i = 0; i < headroom->count; ++i) {
        if (status == LQ_OK) {
            status = requeue(headroom->session, headroom->consumers[i]);
        }
        rescued = lq_worse(rescued, lq_rescue_finish(&headroom->rescues[i],
                                                     status == LQ_OK
                                                         ? LQ_REQUEUE_SENT
                                                         : LQ_REQUEUE_FORCED));
        lq_consumer_close(headroom->consumers[i]);
    }
    headroom->count = 0;
    return lq_worse(status, rescued);
}
