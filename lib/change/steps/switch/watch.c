/*
 * Finds out whether a queue with consumers gets messages by name. The
 * statistics would need over ten seconds. A consumer of the highest priority,
 * the watcher, gets every message that still reaches the unbound queue, and
 * sees its exchange. It requeues what it gets, which marks those messages as
 * redelivered. The watch lasts only seconds (decide.c), so a publisher that
 * sends less often escapes it.
 */
#include "change/steps/switch/run.h"

#include "broker/redelivered.h"
#include "change/steps/by_name.h"
#include "core/base/text.h"

/*
 * For the queues of a stage, which take no watcher. A message by name can then
 * be seen only once the consumers are closed.
 */
static void note_unwatched(const struct lq_switch_run *run,
                           const struct lq_stage *stage)
{
    if (!run->default_exchange_is_used || run->execution->publishers_stopped) {
        return;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        lq_run_at(stage, i)->is_unwatched =
            stage->steps[i].replaced->handover != NULL;
    }
    lq_warning(
        run->execution->session->diags, NULL,
        "an exclusive or single active consumer, or a delivery limit of 0, "
        "hides whether queue '%s' gets messages by name: lilyq looks for a "
        "moment after the closing, and a rarer message can be lost",
        stage->count > 1 ? run->handover->name : stage->steps->name);
}

enum lq_status lq_watch_begin(struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    const struct lq_stage stage = lq_switch_stage(run);
    enum lq_status status =
        lq_default_exchange_is_used(session, &run->default_exchange_is_used);

    if (status == LQ_OK) {
        status = lq_consumer_open(&session->connection, session->diags,
                                  &run->watcher);
    }
    for (size_t i = 0; i < stage.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage.steps[i];
        const struct lq_queue_run *const queue = lq_run_at(&stage, i);

        run->default_exchange_is_used |= queue->by_name > 0;
        /* unless workers poll, a message stays to be seen */
        if (queue->is_replaced ||
            (queue->depth.consumers == 0 &&
             !(step->replaced->is_polled && run->default_exchange_is_used))) {
            continue;
        }
        if (lq_is_single_active(step->replaced->restored) ||
            step->replaced->former.deliveries == 0) {
            note_unwatched(run, &(struct lq_stage){run->execution, step, 1});
        } else {
            status =
                lq_consumer_join(run->watcher, step->name, step->name, true);
        }
    }
    return status;
}

/* Takes what the watcher has got, up to the first new message by name. */
static enum lq_status take_deliveries(struct lq_switch_run *run,
                                      struct lq_switch_reading *out)
{
    struct lq_session *const session = run->execution->session;
    /* a busy queue may still hold what a stopped or held publisher has sent */
    const bool is_excused =
        run->present.closes_busy &&
        (run->execution->publishers_stopped || run->execution->hold.command);
    struct lq_delivery got = {.kind = LQ_NO_DELIVERY};
    enum lq_status status = LQ_OK;

    while (!out->has_message_by_name &&
           (status = lq_consumer_next(run->watcher, 0, &got)) == LQ_OK &&
           got.kind == LQ_DELIVERY) {
        const char *const name =
            lq_strndup(session->diags->arena, (const char *)got.consumer.at,
                       got.consumer.length);
        struct lq_queue_run *const queue =
            lq_queue_run_of(run->execution, name);

        lq_redelivered_note(session->client, name, 0, !got.redelivered);
        if (!queue) {
            continue;
        }
        lq_forget_messages(run->execution, name);
        if (got.message.exchange.length == 0 && !got.redelivered &&
            !is_excused) {
            lq_note_by_name(session, queue, &got.message);
            out->has_message_by_name = true;
            out->is_dead_letter = queue->dead_letter_source != NULL;
            run->suspect = name;
        }
    }
    out->has_lost_watcher =
        got.kind != LQ_NO_DELIVERY && got.kind != LQ_DELIVERY;
    return status;
}

/*
 * Whether the watcher can stand by on a queue. The closing then makes it the
 * active consumer, before any client that returns. What it gets costs a
 * delivery, and a held message may have none left.
 */
static bool can_stand_by(const struct lq_switch_run *run,
                         const struct lq_stage *stage, size_t index)
{
    const struct lq_replaced *const item = stage->steps[index].replaced;

    return lq_run_at(stage, index)->is_unwatched &&
           lq_is_single_active(item->restored) &&
           (run->present.closes_busy ? item->former.deliveries == LQ_UNLIMITED
                                     : item->former.deliveries != 0);
}

enum lq_status lq_watch_stand_by(struct lq_switch_run *run)
{
    struct lq_session *const session = run->execution->session;
    const struct lq_stage stage = lq_switch_stage(run);
    struct lq_answer answer;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage.count && status == LQ_OK; ++i) {
        if (lq_run_at(&stage, i)->is_unwatched && !run->watcher) {
            status = lq_consumer_open(&session->connection, session->diags,
                                      &run->watcher);
        }
        if (status == LQ_OK && can_stand_by(run, &stage, i)) {
            status = lq_consumer_join(run->watcher, stage.steps[i].name,
                                      stage.steps[i].name, true);
        }
    }
    /* take_deliveries() notices a denial */
    return status == LQ_OK && run->watcher
               ? lq_consumer_sync(run->watcher, &answer)
               : status;
}

/*
 * After the closing, reads the unwatched queues on which the watcher does not
 * stand by. A message by name stays in them unless they have a consumer.
 */
static enum lq_status read_unwatched(struct lq_switch_run *run,
                                     struct lq_switch_reading *out)
{
    const struct lq_stage stage = lq_switch_stage(run);
    enum lq_status status = LQ_OK;

    out->has_unwatched = true;
    run->suspect = run->handover->name;
    for (size_t i = 0; i < stage.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &stage.steps[i];
        struct lq_queue_run *const queue = lq_run_at(&stage, i);
        struct lq_queue_stats stats;

        if (!queue->is_unwatched || can_stand_by(run, &stage, i)) {
            continue;
        }
        status =
            lq_queue_stats_read(run->execution->session, step->name, &stats);
        if (stats.consumers > 0) {
            out->has_consumer = true;
            run->suspect = step->name;
        }
        /* only the messages that the closing gave back are excused */
        if (run->present.state == LQ_SWITCH_CLOSING) {
            queue->given_back = stats.ready;
        } else if (stats.ready > queue->given_back) {
            queue->accepts_by_name = step->replaced->gets_rejects_by_name;
        }
    }
    return status;
}

enum lq_status lq_watch_read(struct lq_switch_run *run,
                             struct lq_switch_reading *out)
{
    const bool is_closed = run->present.state != LQ_SWITCH_WATCHING;
    enum lq_status status = is_closed ? read_unwatched(run, out) : LQ_OK;

    status = status == LQ_OK ? take_deliveries(run, out) : status;
    if (out->has_lost_watcher && !is_closed) {
        note_unwatched(run, (struct lq_stage[]){lq_switch_stage(run)});
    }
    return status;
}

void lq_watch_end(struct lq_switch_run *run)
{
    lq_consumer_close(run->watcher);
    run->watcher = NULL;
}
