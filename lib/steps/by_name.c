/*
 * Finds out whether a queue with consumers gets messages by name. The
 * statistics would need over ten seconds. A consumer of the highest priority
 * gets every message that still reaches the unbound queue, and sees its
 * exchange.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/text.h"
#include "broker/redelivered.h"
#include "steps/closing.h"

#define WATCH_MILLIS 4000 /* if the default exchange is in use */
/* Otherwise, as statistics lag. The proof that a queue is empty takes longer.
 */
#define SHORT_WATCH_MILLIS 800
/* After a closing; most clients stay away for longer. */
#define CLOSED_WATCH_MILLIS 600

/*
 * For the queues of a stage, which take no such consumer. Only the switch can
 * then see a message by name, once the consumers are closed.
 */
static enum lq_status note_unwatched(const struct lq_stage *stage,
                                     const char *queue)
{
    struct lq_session *const session = stage->execution->session;
    bool used = false;
    const enum lq_status status = lq_default_exchange_is_used(session, &used);

    if (!used || stage->execution->publishers_stopped) {
        return status;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        lq_run_at(stage, i)->is_unwatched =
            stage->steps[i].replaced->handover != NULL;
    }
    lq_warning(
        session->diags, NULL,
        "an exclusive or single active consumer, or a delivery limit of 0, "
        "hides whether queue '%s' gets messages by name: lilyq looks for a "
        "moment after the closing, and a rarer message can be lost",
        queue);
    return status;
}

static enum lq_status begin(const struct lq_stage *stage, uint64_t latest)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    bool used = false;
    enum lq_status status = lq_default_exchange_is_used(session, &used);

    if (status == LQ_OK) {
        status = lq_consumer_open(&session->connection, session->diags,
                                  &handover->watcher);
    }
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage->steps[i];

        /* without consumers, a message stays to be seen */
        if (lq_run_at(stage, i)->depth.consumers == 0) {
            continue;
        }
        if (lq_is_single_active(step->replaced->restored) ||
            step->replaced->former.deliveries == 0) {
            status = note_unwatched(
                &(struct lq_stage){stage->execution, step, 1}, step->name);
        } else {
            status = lq_consumer_join(handover->watcher, step->name, step->name,
                                      true);
        }
    }
    const uint64_t now = lq_now_millis();
    handover->watch_ends =
        lq_max(now + SHORT_WATCH_MILLIS,
               used ? lq_min(now + WATCH_MILLIS, latest) : 0);
    return status;
}

/*
 * Takes what the watcher has got, and refuses on a new message by name.
 * `*is_gone`: the broker has ended its subscriptions.
 */
static enum lq_status take_deliveries(const struct lq_stage *stage,
                                      bool *is_gone)
{
    struct lq_session *const session = stage->execution->session;
    const struct lq_handover *const handover = stage->steps->handover;
    /* a busy queue may still hold what a stopped publisher has sent */
    const bool is_excused =
        handover->is_busy && stage->execution->publishers_stopped;
    struct lq_delivery got = {.kind = LQ_NO_DELIVERY};
    enum lq_status status = LQ_OK;

    while (status == LQ_OK &&
           (status = lq_consumer_next(handover->watcher, 0, &got)) == LQ_OK &&
           got.kind == LQ_DELIVERY) {
        const char *const queue =
            lq_strndup(session->diags->arena, (const char *)got.consumer.at,
                       got.consumer.length);
        struct lq_queue_run *const run =
            lq_queue_run_of(stage->execution, queue);

        lq_redelivered_note(session->client, queue, 0, !got.redelivered);
        if (run) {
            const bool classic = run->depth.classic;

            lq_observe_again(stage->execution, queue);
            run->depth.classic = classic; /* the broker guards its deletion */
        }
        if (got.message.exchange.length == 0 && !got.redelivered &&
            !is_excused) {
            status = lq_session_refuse(
                session, LQ_BY_NAME_TEXT "%s", queue,
                handover->is_busy ? ", and add '--publishers-stopped'" : "");
        }
    }
    *is_gone = got.kind != LQ_NO_DELIVERY;
    return status;
}

enum lq_status lq_watch_by_name(const struct lq_stage *stage, uint64_t latest)
{
    struct lq_handover *const handover = stage->steps->handover;
    enum lq_status status = handover->watcher ? LQ_OK : begin(stage, latest);
    bool is_gone = false;

    status = status == LQ_OK ? take_deliveries(stage, &is_gone) : status;
    if (status == LQ_OK && is_gone) {
        status = note_unwatched(stage, handover->name);
    }
    if (status != LQ_OK || is_gone || lq_now_millis() >= handover->watch_ends) {
        lq_watch_end(handover);
    }
    return status;
}

/*
 * Whether the watcher can stand by on a queue. The closing then makes it the
 * active consumer, before any client that returns. What it gets costs a
 * delivery, and a held message may have none left.
 */
static bool can_stand_by(const struct lq_stage *stage, size_t index)
{
    const struct lq_replaced *const item = stage->steps[index].replaced;

    return lq_run_at(stage, index)->is_unwatched &&
           lq_is_single_active(item->restored) &&
           (stage->steps->handover->is_busy
                ? item->former.deliveries == LQ_UNLIMITED
                : item->former.deliveries != 0);
}

static enum lq_status stand_by(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_answer answer;
    enum lq_status status = lq_consumer_open(
        &session->connection, session->diags, &handover->watcher);

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        if (can_stand_by(stage, i)) {
            status = lq_consumer_join(handover->watcher, stage->steps[i].name,
                                      stage->steps[i].name, true);
        }
    }
    /* take_deliveries() notices a denial */
    return status == LQ_OK ? lq_consumer_sync(handover->watcher, &answer)
                           : status;
}

/*
 * Reads the other unwatched queues, in which a message by name stays to be seen
 * unless they have a consumer. `*consumed` gets the name of such a queue.
 */
static enum lq_status read_unwatched(const struct lq_stage *stage,
                                     bool has_begun, const char **consumed)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage->steps[i];
        struct lq_queue_run *const run = lq_run_at(stage, i);
        struct lq_queue_stats stats;

        if (!run->is_unwatched || can_stand_by(stage, i)) {
            continue;
        }
        status =
            lq_queue_stats_read(stage->execution->session, step->name, &stats);
        *consumed = stats.consumers > 0 ? step->name : *consumed;
        /* only the messages that the closing gave back are excused */
        if (has_begun && stats.ready > run->given_back) {
            run->accepts_by_name = step->replaced->gets_rejects_by_name;
        }
        run->given_back = has_begun ? run->given_back : stats.ready;
    }
    return status;
}

/* Looks for CLOSED_WATCH_MILLIS, from when the closed consumers are gone. */
static enum lq_status watch_closed(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    uint64_t until = lq_now_millis() + LQ_CLOSING_MILLIS;
    bool has_begun = false;

    for (;;) {
        const char *consumed = NULL;
        bool is_gone = false;
        enum lq_status status = read_unwatched(stage, has_begun, &consumed);

        status = status == LQ_OK ? take_deliveries(stage, &is_gone) : status;
        const bool is_over = lq_now_millis() > until;
        if (status != LQ_OK) {
            return status;
        }
        if (is_gone || (consumed && (has_begun || is_over))) {
            return lq_session_refuse(
                session,
                "a consumer of queue '%s' returned too soon to see whether the "
                "queue gets messages by name: if it gets none, add "
                "'--publishers-stopped'",
                consumed ? consumed : stage->steps->handover->name);
        }
        if (has_begun && is_over) {
            return LQ_OK;
        }
        if (!has_begun && !consumed) {
            has_begun = true;
            until = lq_now_millis() + CLOSED_WATCH_MILLIS;
        }
        status = lq_session_sleep(session, LQ_CLOSING_POLL_MILLIS);
        if (status != LQ_OK) {
            return status;
        }
    }
}

enum lq_status lq_watch_closing(const struct lq_stage *stage,
                                const struct lq_array *closings)
{
    struct lq_handover *const handover = stage->steps->handover;
    bool watches = false;

    for (size_t i = 0; i < stage->count; ++i) {
        watches |= lq_run_at(stage, i)->is_unwatched;
    }
    enum lq_status status = watches ? stand_by(stage) : LQ_OK;
    if (status == LQ_OK) {
        status =
            lq_close_connections(stage->execution->session, handover, closings);
    }
    status = status == LQ_OK && watches ? watch_closed(stage) : status;
    lq_watch_end(handover);
    for (size_t i = 0; i < stage->count; ++i) {
        lq_run_at(stage, i)->is_unwatched = false;
    }
    return status;
}

void lq_watch_end(struct lq_handover *handover)
{
    lq_consumer_close(handover->watcher);
    handover->watcher = NULL;
}
