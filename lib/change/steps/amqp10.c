#include "change/steps/amqp10.h"

#include "broker/url.h"
#include "core/base/text.h"

#include <string.h>

enum lq_status lq_amqp10_find_client(struct lq_session *session, bool *found)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    const enum lq_status status = lq_management_json(
        session->management,
        lq_format(arena, "vhosts/%s/connections?columns=protocol",
                  lq_url_encode(arena, session->connection.vhost)),
        LQ_JSON_IF_OK, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const char *const protocol =
            lq_json_get_text(json_array_get(list, i), "protocol", "");

        /* "AMQP 1-0"; the plugin of RabbitMQ 3 writes "AMQP 1.0" */
        *found |= strstr(protocol, "AMQP 1") != NULL;
    }
    return status;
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
            status = asked ? LQ_OK : lq_amqp10_find_client(session, &found);
            asked = true;
            items[i].amqp10 |= found;
        }
    }
    return status;
}
