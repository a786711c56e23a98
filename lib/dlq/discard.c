#include "dlq/discard.h"

/* Waits until the broker has taken all acknowledgements. */
static enum lq_status prove(struct lq_discard *discard)
{
    struct lq_answer answer;
    const enum lq_status status =
        lq_consumer_sync(discard->tasks->browse->session->consumer, &answer);

    return status == LQ_OK && answer.kind != LQ_DONE ? LQ_REFUSED : status;
}

/* Deletes letters that are written down as intended. */
static enum lq_status destroy(struct lq_discard *discard, size_t count)
{
    enum lq_status status = lq_task_ack(discard->tasks, discard->done, count);

    if (status == LQ_OK) {
        status = prove(discard);
    }
    if (status != LQ_OK) {
        discard->doubtful = count;
        return status;
    }
    status =
        lq_task_note(discard->tasks, LQ_FATE_CONFIRMED, discard->done, count);
    discard->done += count;
    return status;
}

/*
 * Deletes one window of letters. The outcome of the previous window is written
 * down together with the intention for this one.
 */
static enum lq_status step(struct lq_discard *discard)
{
    const size_t rest = discard->tasks->count - discard->done;
    const size_t count = rest < discard->window ? rest : discard->window;
    enum lq_status status =
        lq_task_note(discard->tasks, LQ_FATE_INTENDED, discard->done, count);

    if (status == LQ_OK) {
        status = lq_ledger_sync(discard->tasks->ledger);
    }
    return status == LQ_OK ? destroy(discard, count) : status;
}

static enum lilyq_dlq_stop stop_of(enum lq_status status)
{
    switch (status) {
    case LQ_IO:
        return LILYQ_DLQ_RECORD;
    case LQ_LOST:
        return LILYQ_DLQ_LOST;
    case LQ_REFUSED:
        return LILYQ_DLQ_CLOSED;
    case LQ_OK:
    case LQ_INVALID:
    case LQ_NOMEM:
        break;
    }
    return LILYQ_DLQ_NO_STOP;
}

enum lq_status lq_discard_run(struct lq_discard *discard)
{
    const struct lilyq_hooks *const hooks =
        discard->tasks->browse->session->hooks;
    const size_t count = discard->tasks->count;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && discard->done < count) {
        if (lq_session_is_cancelled(discard->tasks->browse->session)) {
            discard->stop = LILYQ_DLQ_STOPPED;
            break;
        }
        status = step(discard);
        if (hooks->progress) {
            hooks->progress(hooks->data, discard->done, count);
        }
    }
    if (status == LQ_OK) {
        status = lq_ledger_sync(discard->tasks->ledger);
    }
    if (status != LQ_OK) {
        discard->stop = stop_of(status);
    }
    return status == LQ_OK && discard->done < count ? LQ_REFUSED : status;
}
