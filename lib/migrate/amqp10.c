#include "migrate/amqp10.h"

#include "base/text.h"
#include "broker/url.h"

#include <string.h>

#define HTTP_OK 200

static enum lq_status find_client(struct lq_session *session, bool *found)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_response response = {.status = 0};
    json_t *list = NULL;
    enum lq_status status = lq_session_open_management(session);

    if (status == LQ_OK) {
        status = lq_management_get(
            session->management,
            lq_format(arena, "vhosts/%s/connections?columns=protocol",
                      lq_url_encode(arena, session->connection.vhost)),
            &response);
    }
    if (status == LQ_OK && response.status == HTTP_OK) {
        status = lq_response_json(&response, session->diags, &list);
    }
    for (size_t i = 0; i < json_array_size(list); ++i) {
        const char *const protocol =
            lq_json_get_text(json_array_get(list, i), "protocol", "");

        /* "AMQP 1-0"; the plugin of RabbitMQ 3 writes "AMQP 1.0" */
        *found |= strstr(protocol, "AMQP 1") != NULL;
    }
    return status == LQ_INVALID ? LQ_REFUSED : status;
}

enum lq_status lq_amqp10_mark_moves(struct lq_session *session,
                                    const struct lq_steps *steps)
{
    struct lq_step *const items = steps->items.items;
    enum lq_status status = LQ_OK;
    bool asked = false;
    bool found = false;

    for (size_t i = 0; i < steps->items.count && status == LQ_OK; ++i) {
        if (items[i].kind == LQ_STEP_MOVE) {
            status = asked ? LQ_OK : find_client(session, &found);
            asked = true;
            items[i].amqp10 |= found;
        }
    }
    return status;
}
