/*
 * Finds out whether a queue with consumers gets messages by name. The
 * statistics would need over ten seconds. A consumer of the highest priority
 * gets every message that still reaches the unbound queue, and sees its
 * exchange.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/text.h"
#include "steps/consumers.h"

#define WATCH_MILLIS 4000 /* if the default exchange is in use */
/* Otherwise, as statistics lag. The proof that a queue is empty takes longer.
 */
#define SHORT_WATCH_MILLIS 800

/*
 * For a queue that takes no such consumer. Only the switch can then see a
 * message by name, once the consumers are closed.
 */
static enum lq_status note_unwatched(const struct lq_stage *stage,
                                     const char *queue)
{
    struct lq_session *const session = stage->execution->session;
    bool used = false;
    const enum lq_status status = lq_default_exchange_is_used(session, &used);

    if (used && !stage->execution->publishers_stopped) {
        stage->steps->handover->is_unwatched = true;
        lq_warning(
            session->diags, NULL,
            "an exclusive or single active consumer, or a delivery limit of 0, "
            "hides whether queue '%s' gets messages by name: lilyq looks for a "
            "moment after the closing, and a rarer message can be lost",
            queue);
    }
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
        const struct lq_argument *const single = lq_argument_of_key(
            step->replaced->restored, "single-active-consumer");

        /* without consumers, a message stays to be seen */
        if (lq_run_at(stage, i)->depth.consumers == 0) {
            continue;
        }
        if ((single && single->number) ||
            step->replaced->former.deliveries == 0) {
            status = note_unwatched(stage, step->name);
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

enum lq_status lq_watch_by_name(const struct lq_stage *stage, uint64_t latest)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_delivery got = {.kind = LQ_NO_DELIVERY};
    enum lq_status status = handover->watcher ? LQ_OK : begin(stage, latest);

    while (status == LQ_OK &&
           (status = lq_consumer_next(handover->watcher, 0, &got)) == LQ_OK &&
           got.kind == LQ_DELIVERY) {
        const char *const queue =
            lq_strndup(session->diags->arena, (const char *)got.consumer.at,
                       got.consumer.length);

        if (lq_queue_run_of(stage->execution, queue)) {
            lq_observe_again(stage->execution, queue);
        }
        if (got.message.exchange.length == 0 && !got.redelivered) {
            status = lq_session_refuse(session, LQ_BY_NAME_TEXT, queue);
        }
    }
    if (status == LQ_OK && got.kind != LQ_NO_DELIVERY) {
        status = note_unwatched(stage, handover->name);
    }
    if (status != LQ_OK || got.kind != LQ_NO_DELIVERY ||
        lq_now_millis() >= handover->watch_ends) {
        lq_watch_end(handover);
    }
    return status;
}

void lq_watch_end(struct lq_handover *handover)
{
    lq_consumer_close(handover->watcher);
    handover->watcher = NULL;
}
