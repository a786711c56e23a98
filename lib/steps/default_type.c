#include "steps/default_type.h"

#include "base/text.h"
#include "broker/url.h"
#include "live/object.h"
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
