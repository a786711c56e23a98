#include "change/steps/default_type.h"

#include "broker/read/source.h"
#include "broker/url.h"
#include "compare/records/default_type.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "core/state/object.h"
#include "messages/transfer/poll.h"

static const char *path_of_vhost(const struct lq_session *session)
{
    struct lq_arena *const arena = session->diags->arena;

    return lq_format(arena, "vhosts/%s",
                     lq_url_encode(arena, session->client->vhost));
}

enum lq_status lq_default_type_set(struct lq_session *session, const char *type)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const path = path_of_vhost(session);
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

enum lq_status lq_delay_search_ask(struct lq_session *session,
                                   const struct lq_topology *plan,
                                   const char *former,
                                   const struct lq_delay_search **out)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *vhost = NULL;
    const enum lq_status status = lq_management_json(
        session->management, path_of_vhost(session), LQ_JSON_IF_OK, &vhost);
    const struct lq_delay_search search =
        lq_delay_search_of(plan, &session->live, former, vhost);

    *out = lq_clone(arena, &search, sizeof(search));
    return lq_arena_status(arena, status);
}

enum lq_status lq_default_type_guard(struct lq_session *session,
                                     const char *type,
                                     const struct lq_live *live,
                                     const struct lq_delay_search *search)
{
    const char *const reason =
        lq_str_equal_or_null(session->live.default_queue_type, type)
            ? NULL
            : lq_default_type_obstacle(search, live, type);

    return lq_arena_status(
        live->arena, reason ? lq_session_refuse(session, "%s", reason) : LQ_OK);
}

enum lq_status lq_default_type_guard_again(struct lq_session *session,
                                           const char *type,
                                           const struct lq_delay_search *search)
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
                      ? lq_default_type_guard(session, type, &live, search)
                      : status);
}
