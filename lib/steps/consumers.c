#include "steps/consumers.h"

#include "base/text.h"
#include "broker/url.h"

enum lq_status lq_consumers_ask(struct lq_session *session, const char *list,
                                const char *name, json_t **out)
{
    struct lq_arena *const arena = session->diags->arena;

    return lq_management_json(
        session->management,
        lq_format(arena, "%s/%s", list, lq_url_encode(arena, name)),
        LQ_JSON_IF_ANY, out);
}

enum lq_status lq_consumers_list(struct lq_session *session,
                                 struct lq_array *out)
{
    json_t *list = NULL;
    const enum lq_status status = lq_consumers_ask(
        session, "consumers", session->connection.vhost, &list);

    lq_array_init(out, sizeof(struct lq_listed_consumer));
    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);
        const json_t *const channel = json_object_get(item, "channel_details");
        const struct lq_listed_consumer consumer = {
            lq_json_get_text(json_object_get(item, "queue"), "name", ""),
            lq_json_get_text(channel, "connection_name", NULL),
            lq_json_get_text(channel, "name", "")};

        /* a new channel has no details yet */
        if (consumer.connection) {
            lq_array_add(out, &consumer, session->diags->arena);
        }
    }
    return status;
}

uint64_t lq_consumers_of(const struct lq_array *listed, const char *queue)
{
    const struct lq_listed_consumer *const all = listed->items;
    uint64_t count = 0;

    for (size_t i = 0; i < listed->count; ++i) {
        count += lq_str_equal(all[i].queue, queue);
    }
    return count;
}

const char *lq_connection_text(const json_t *connection, const char *name,
                               struct lq_arena *arena)
{
    return lq_shown(
        arena,
        lq_format(
            arena, "connection '%s' of user '%s' from %s:%lld",
            lq_json_get_text(connection, "user_provided_name", name),
            lq_json_get_text(connection, "user", "?"),
            lq_json_get_text(connection, "peer_host", "?"),
            json_integer_value(json_object_get(connection, "peer_port"))));
}
