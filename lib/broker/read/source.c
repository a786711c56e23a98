#include "broker/read/source.h"

#include "broker/check.h"
#include "broker/read/cluster.h"
#include "broker/read/read.h"
#include "broker/url.h"
#include "core/base/file.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "core/model/vhost_name.h"

/* What lq_live_persist() calls again and again. */
struct attempt {
    struct lq_client *client;
    enum lq_status (*read)(void *data);
    void *data;
};

static enum lq_status read_majority(void *data)
{
    const struct attempt *const attempt = data;

    lq_cluster_skip_minority(attempt->client);
    return attempt->read(attempt->data);
}

enum lq_status lq_live_persist(struct lq_client *client,
                               enum lq_status (*read)(void *data), void *data)
{
    struct attempt attempt = {client, read, data};
    const enum lq_status status = lq_persist(
        &client->route, client->hooks, client->diags, read_majority, &attempt);

    return status == LQ_OK ? lq_check_broker(client) : status;
}

struct vhost_request {
    const struct lq_client *client;
    const struct lq_live_wants *wants;
    struct lq_live *live;
};

/*
 * Raises the queues' counts to their listed consumers. The list shows a new
 * consumer up to one interval of the statistics before its queue counts it.
 */
static enum lq_status count_listed_consumers(struct lq_management *management,
                                             const struct lq_live *live)
{
    struct lq_map counts = {.arena = live->arena};
    json_t *list = NULL;
    const enum lq_status status = lq_management_json(
        management,
        lq_format(live->arena,
                  "consumers/%s?columns=queue.name,channel_details.name",
                  lq_url_encode(live->arena, live->vhost)),
        LQ_JSON_IF_ANY, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);
        const char *const name =
            lq_json_get_text(json_object_get(item, "queue"), "name", "");
        struct lq_live_queue *const queue = lq_live_queue(live, name);
        uint64_t *const count =
            lq_map_keep(&counts, name, lq_alloc(live->arena, sizeof(*count)));

        /* a consumer can stay in the list after its channel has gone */
        if (queue && count &&
            lq_json_get_text(json_object_get(item, "channel_details"), "name",
                             NULL)) {
            ++*count;
            queue->consumers = lq_max(queue->consumers, *count);
        }
    }
    return lq_arena_status(live->arena, status);
}

static enum lq_status ask(void *data)
{
    const struct vhost_request *const request = data;
    const struct lq_client *const client = request->client;
    const enum lq_status status =
        lq_live_ask(client->management, client->vhost, request->wants,
                    client->diags, request->live);

    /* other runs count consumers over AMQP */
    return status == LQ_OK && client->is_preview && request->wants->figures
               ? count_listed_consumers(client->management, request->live)
               : status;
}

enum lq_status lq_live_fetch(struct lq_client *client,
                             const struct lq_live_wants *wants,
                             struct lq_live *out)
{
    const enum lq_status status = lq_live_persist(
        client, ask, &(struct vhost_request){client, wants, out});

    if (status == LQ_OK) {
        out->source = lq_client_api_address(client);
    }
    return status;
}

enum lq_status
lq_live_from_connection(const struct lilyq_connection *connection,
                        const struct lq_live_wants *wants,
                        const struct lilyq_hooks *hooks, struct lq_diags *diags,
                        struct lq_live *out)
{
    struct lq_client *client = NULL;
    enum lq_status status = lq_client_open(connection, hooks, diags, &client);

    if (status == LQ_OK) {
        status = lq_live_fetch(client, wants, out);
    }
    lq_client_close(client);
    return status;
}

enum lq_status
lq_live_from_any_export(const struct lilyq_definitions *definitions,
                        struct lq_diags *diags, struct lq_live *out)
{
    const char *const name = definitions->name;
    enum lq_status status = LQ_OK;

    lq_live_init(out, definitions->vhost, diags->arena);
    out->source = lq_shown(diags->arena, name);
    if (definitions->vhost) {
        status = lq_vhost_check(definitions->vhost, diags);
    }
    if (status == LQ_OK && definitions->text) {
        const struct lq_json_source source = {out->source, definitions->text,
                                              definitions->length};

        status = lq_live_read(out, LQ_DOCUMENT_DEFINITIONS, &source, diags);
    } else if (status == LQ_OK) {
        /* a file is read piece by piece */
        struct lq_live_reader *const reader =
            lq_live_open(out, LQ_DOCUMENT_DEFINITIONS, out->source, diags);
        const struct lilyq_sink sink = lq_live_sink(reader);

        status = reader ? lq_pass_file(name, LQ_FILE_MAX_BYTES, diags, &sink)
                        : LQ_NOMEM;
        if (status == LQ_OK) {
            status = lq_live_close(reader);
        }
    }
    out->vhost = out->origin ? out->origin : out->vhost;
    return status;
}

enum lq_status
lq_live_from_definitions(const struct lilyq_definitions *definitions,
                         struct lq_diags *diags, struct lq_live *out)
{
    const char *const wanted = definitions->vhost;
    const enum lq_status status =
        lq_live_from_any_export(definitions, diags, out);
    const struct lq_place place = {.file = out->source};

    if (status != LQ_OK || !wanted || lq_str_equal(wanted, out->vhost)) {
        return status;
    }
    return lq_error(diags, &place,
                    "is the export of virtual host '%s', not of '%s': export "
                    "that one, or choose with '--vhost'",
                    out->vhost, wanted);
}
