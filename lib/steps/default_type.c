#include "steps/default_type.h"

#include "base/text.h"
#include "broker/url.h"
#include "live/object.h"
#include "live/source.h"
#include "records/default_type.h"
#include "transfer/poll.h"
#include "json/dump.h"

enum lq_status lq_default_type_set(struct lq_session *session, const char *type)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const path = lq_format(
        arena, "vhosts/%s", lq_url_encode(arena, session->connection.vhost));
    struct lq_response response;
    json_t *vhost = NULL;
    enum lq_status status = type ? lq_management_json(session->management, path,
                                                      LQ_JSON_REQUIRED, &vhost)
                                 : LQ_OK;

    if (!vhost || lq_str_equal(lq_read_vhost_type(vhost, arena), type)) {
        return status;
    }
    /* the broker resets what is left out; older ones know the last name only */
    const char *const body = lq_json_print(
        json_pack("{sO*sO*ssss}", "description",
                  json_object_get(vhost, "description"), "tags",
                  json_object_get(vhost, "tags"), "default_queue_type", type,
                  "defaultqueuetype", type),
        JSON_COMPACT, arena);
    status = arena->failed ? LQ_NOMEM
                           : lq_management_put(session->management, path, body,
                                               &response);
    return status == LQ_OK
               ? lq_management_accept(session->management, &response)
               : status;
}

enum lq_status lq_default_type_guard(struct lq_session *session,
                                     const char *type,
                                     const struct lq_live *live,

                                     const struct lq_map *planned)
{
    const bool shows_sent_types =
        !lq_broker_does(session->version, LQ_DOES_ADDS_QUEUE_TYPE);
    struct lq_policies policies;

    if (lq_str_equal(type, "classic") || lq_ignores_default_type(live) ||
        lq_str_equal_or_null(session->live.default_queue_type, type)) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_policies_init(&policies, live, session->diags->arena);

    for (size_t i = 0; i < live->queues.count && status == LQ_OK; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (!lq_map_get(planned, queue->name) &&
            !(shows_sent_types && lq_live_text(queue, "x-queue-type")) &&
            lq_target_of_type(queue->type) == LQ_TARGET_CLASSIC &&
            lq_is_expiring_delay_queue(queue, &policies, false)) {
            return lq_session_refuse(
                session,
                "the default type '%s' can lose messages: '%s' seems to be a "
                "delay queue that relies on each declaration to renew its "
                "expiry, which only a classic queue "
                "does. " LQ_DEFAULT_TYPE_WAYS,
                type, queue->name);
        }
    }
    return status;
}

enum lq_status lq_default_type_guard_again(struct lq_session *session,
                                           const char *type,
                                           const struct lq_map *planned)
{
    static const struct lq_live_wants wants = {.policies = true};
    struct lq_scratch_arena scratch;
    struct lq_live live;

    lq_scratch_enter(&scratch, session);
    const enum lq_status status =
        lq_live_ask(session->management, session->connection.vhost, &wants,
                    session->diags, &live);
    return lq_scratch_leave(
        &scratch, status == LQ_OK
                      ? lq_default_type_guard(session, type, &live, planned)
                      : status);
}
