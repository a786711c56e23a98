#include "dlq/queue.h"

enum lq_status lq_dlq_open(struct lq_session *session,
                           const struct lq_logical *logical,
                           struct lq_queue_info *out)
{
    const enum lq_status status = lq_queue_info_read(
        session, logical->dead_letter_queue, logical->entry->queue_type, out);

    if (status == LQ_OK && !out->stats.exists) {
        return lq_session_refuse(
            session, "the broker has no queue '%s': 'lilyq apply' declares it",
            out->name);
    }
    return status == LQ_OK ? lq_queue_check_cost(session, out) : status;
}
