#include "messages/dlq/task.h"

enum lq_status lq_task_read(const struct lq_tasks *tasks, size_t index,
                            struct lq_message *out)
{
    return lq_browse_read(tasks->browse, tasks->items[index].held, out);
}

enum lq_status lq_task_ack(const struct lq_tasks *tasks, size_t first,
                           size_t count)
{
    const struct lq_task *const items = tasks->items;
    const size_t end = first + count;
    enum lq_status status = LQ_OK;

    for (size_t at = first; at < end && status == LQ_OK;) {
        size_t next = at + 1;

        while (next < end && items[next].held == items[next - 1].held + 1) {
            ++next;
        }
        status = lq_browse_ack(tasks->browse, items[at].held, next - at);
        at = next;
    }
    return status;
}

enum lq_status lq_task_note(const struct lq_tasks *tasks, enum lq_fate fate,
                            size_t first, size_t count)
{
    const struct lq_task *const items = tasks->items;
    const size_t end = first + count;
    enum lq_status status = LQ_OK;

    for (size_t at = first; at < end && status == LQ_OK;) {
        size_t next = at + 1;

        while (next < end && items[next].noted == items[next - 1].noted + 1) {
            ++next;
        }
        status =
            lq_ledger_note(tasks->ledger, fate, items[at].noted, next - at);
        at = next;
    }
    return status;
}

enum lq_status lq_task_confirm_acks(const struct lq_tasks *tasks)
{
    struct lq_answer answer;
    const enum lq_status status =
        lq_consumer_sync(tasks->browse->session->consumer, &answer);

    return status == LQ_OK && answer.kind != LQ_DONE ? LQ_REFUSED : status;
}
