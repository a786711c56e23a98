#include "dlq/queue.h"

#include "compare/unfinished.h"
#include "model/names.h"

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

/* False, too, for a user without permission on the queue. */
static enum lq_status find_queue(struct lq_session *session, const char *name,
                                 bool *found)
{
    const struct lq_queue queue = {.name = name};
    struct lq_answer answer = {.kind = LQ_UNSENT};
    enum lq_status status = LQ_OK;

    if (session->surveyed) {
        *found = lq_live_queue(&session->live, name) != NULL;
        return LQ_OK;
    }
    lq_stages_add(&session->stages,
                  (struct lq_request){LQ_CHECK_QUEUE, {.queue = &queue}},
                  &answer);
    status = lq_stages_run(&session->stages, false);
    *found = answer.kind == LQ_DONE;
    return status;
}

enum lq_status lq_dlq_check_migration(struct lq_session *session,
                                      const struct lq_logical *logical)
{
    const char *const queues[] = {logical->dead_letter_queue,
                                  logical->entry->name};
    enum lq_status status = LQ_OK;
    bool found = false;

    for (size_t i = 0; i < 2 && status == LQ_OK && !found; ++i) {
        const char *const name =
            lq_name_join(session->diags->arena, queues[i], LQ_TEMPORARY_SUFFIX);

        status = find_queue(session, name, &found);
        lq_warn_temporary(name, found, session->diags);
    }
    return status;
}
