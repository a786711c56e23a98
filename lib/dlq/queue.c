#include "dlq/queue.h"

#include "base/text.h"
#include "compare/unfinished.h"
#include "dlq/access.h"
#include "model/names.h"

#include <string.h>

const struct lq_logical *lq_dlq_describe(const char *name, const char *type,
                                         struct lq_arena *arena)
{
    struct lq_entry *const entry = lq_alloc(arena, sizeof(*entry));
    struct lq_logical *const logical = lq_alloc(arena, sizeof(*logical));

    if (!entry || !logical) {
        return NULL;
    }
    entry->name = "";
    entry->exchange_name = "";
    entry->routing_key = "";
    entry->queue_type =
        type && lq_str_equal(type, "classic") ? LQ_CLASSIC : LQ_QUORUM;
    logical->entry = entry;
    logical->dead_letter_queue = name;
    logical->dead_letter_exchange = "";
    logical->dead_letter_routing_key = name;
    return logical;
}

bool lq_is_queue_name(struct lq_bytes name)
{
    /* the broker strips line breaks, and would answer for another queue */
    return name.length > 0 && name.length <= UINT8_MAX &&
           !memchr(name.at, '\0', name.length) &&
           !memchr(name.at, '\n', name.length) &&
           !memchr(name.at, '\r', name.length) &&
           lq_utf8_valid((const char *)name.at, name.length);
}

enum lq_status lq_queue_name_check(const char *name, struct lq_diags *diags)
{
    return lq_is_queue_name(lq_bytes_of(name))
               ? LQ_OK
               : lq_error(diags, NULL,
                          "a queue name must be 1 to 255 bytes of UTF-8 on one "
                          "line, not '%s'",
                          lq_printable(diags->arena, name, strlen(name)));
}

/*
 * Even a requeue that is not counted deletes a message that is already past the
 * delivery limit, and only its delivery shows that. So copies must be possible.
 */
static enum lq_status check_requeue(struct lq_session *session,
                                    const struct lq_logical *logical,
                                    const struct lq_queue_info *queue)
{
    const char *obstacle = NULL;
    enum lq_status status = lq_queue_check_cost(session, queue);

    if (status == LQ_OK && !session->spend_delivery && queue->stats.ready > 0 &&
        queue->rules.type == LQ_QUORUM && queue->rules.delivery_limit >= 0) {
        status = lq_access_copy(session, logical, &obstacle);
    }
    if (status != LQ_OK || !obstacle) {
        return status;
    }
    return lq_session_refuse(
        session,
        "reading queue '%s' would delete any message that is past its delivery "
        "limit, as %s; %s removes the limit%s; '--spend-delivery' accepts the "
        "risk",
        queue->name, obstacle,
        lq_dlq_has_entry(logical)
            ? "the policy 'lilyq-dlq', which 'lilyq apply --policies' sets,"
            : "a policy with delivery-limit = -1, like 'lilyq-dlq',",
        session->surveyed ? "" : ", which only '--management-url' shows");
}

enum lq_status lq_dlq_open(struct lq_session *session,
                           const struct lq_logical *logical,
                           struct lq_queue_info *out)
{
    const enum lq_status status = lq_queue_info_read(
        session, logical->dead_letter_queue, logical->entry->queue_type, out);

    if (status == LQ_OK && !out->stats.exists) {
        return lq_session_refuse(
            session, "the broker has no queue '%s': %s", out->name,
            lq_dlq_has_entry(logical) ? "'lilyq apply' declares it"
                                      : "see 'lilyq dlq list --all-queues'");
    }
    /* an entry's dead-letter queue is never declared auto-delete */
    if (status == LQ_OK && out->auto_delete == LQ_LIVE_UNKNOWN &&
        out->stats.ready > 0 && !lq_dlq_has_entry(logical) &&
        !session->spend_delivery) {
        return lq_session_refuse(
            session,
            "reading deletes an auto-delete queue, and this user lacks the "
            "configure permission "
            "to check queue '%s' over AMQP: use '--management-url', or accept "
            "the risk with '--spend-delivery'",
            out->name);
    }
    return status == LQ_OK ? check_requeue(session, logical, out) : status;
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

        if (*queues[i] && strlen(name) <= UINT8_MAX) {
            status = find_queue(session, name, &found);
        }
        lq_warn_temporary(name, found, session->diags);
    }
    return status;
}
