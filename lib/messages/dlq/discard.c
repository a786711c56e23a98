#include "messages/dlq/discard.h"

#include "core/base/hooks.h"

/*
 * Deletes one window of letters. The outcome of the previous window is written
 * down together with the intention for this one.
 */
static enum lq_status delete_window(const struct lq_tasks *tasks, size_t count,
                                    struct lilyq_dlq_report *report)
{
    enum lq_status status =
        lq_task_note(tasks, LQ_FATE_INTENDED, report->done, count);

    if (status == LQ_OK) {
        status = lq_ledger_sync(tasks->ledger);
    }
    if (status != LQ_OK) {
        return status;
    }
    status = lq_task_ack(tasks, report->done, count);
    if (status == LQ_OK) {
        status = lq_task_confirm_acks(tasks);
    }
    if (status != LQ_OK) {
        report->doubtful = count;
        return status;
    }
    status = lq_task_note(tasks, LQ_FATE_CONFIRMED, report->done, count);
    report->done += count;
    return status;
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

enum lq_status lq_discard_run(struct lq_dlq_job *job)
{
    const struct lilyq_hooks *const hooks = job->session.hooks;
    struct lilyq_dlq_report *const report = job->report;
    const size_t window = lq_job_pace(job).window;
    const size_t count = job->tasks.count;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && report->done < count) {
        const size_t rest = count - report->done;

        if (lq_session_is_cancelled(&job->session)) {
            report->stop = LILYQ_DLQ_STOPPED;
            break;
        }
        status =
            delete_window(&job->tasks, rest < window ? rest : window, report);
        lq_hooks_progress(hooks, report->done, count);
    }
    if (status == LQ_OK) {
        status = lq_ledger_sync(job->tasks.ledger);
    }
    if (status != LQ_OK) {
        report->stop = stop_of(status);
    }
    return status == LQ_OK && report->done < count ? LQ_REFUSED : status;
}
