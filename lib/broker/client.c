#include "broker/client.h"

#include "core/base/clock.h"
#include "core/base/hooks.h"

static void use_hooks(struct lq_client *client, const struct lilyq_hooks *hooks)
{
    static const struct lilyq_hooks no_hooks;

    client->hooks = hooks ? hooks : &no_hooks;
    lq_lazy_init(&client->amqp, &client->route, client->hooks, client->diags);
}

enum lq_status lq_client_resolve(const struct lilyq_connection *connection,
                                 const struct lilyq_hooks *hooks, bool with_api,
                                 struct lq_diags *diags, struct lq_client **out)
{
    struct lq_client *const client = lq_alloc(diags->arena, sizeof(*client));
    struct lq_array *const redelivered =
        lq_alloc(diags->arena, sizeof(*redelivered));
    enum lq_status status = client && redelivered
                                ? lq_resolve(connection, diags, &client->route)
                                : LQ_NOMEM;

    *out = NULL;
    if (status == LQ_OK && with_api && lq_has_management(connection)) {
        status = lq_resolve_management(connection, &client->route, diags,
                                       &client->api);
    }
    if (status == LQ_OK) {
        client->diags = diags;
        client->redelivered = redelivered;
        client->vhost = client->route.ways->vhost;
        use_hooks(client, hooks);
        *out = client;
    }
    return status;
}

static enum lq_status open_api(struct lq_client *client)
{
    client->api.peer.deadline = lq_route_deadline(&client->route);
    client->api.stop = client->hooks->stop;
    client->api.data = client->hooks->data;
    const enum lq_status status =
        lq_management_open(&client->api, client->diags, &client->management);
    client->route.management = client->management;
    return status;
}

enum lq_status lq_client_open(const struct lilyq_connection *connection,
                              const struct lilyq_hooks *hooks,
                              struct lq_diags *diags, struct lq_client **out)
{
    const enum lq_status status =
        lq_client_resolve(connection, hooks, true, diags, out);

    return status == LQ_OK && lq_has_management(connection) ? open_api(*out)
                                                            : status;
}

enum lq_status lq_client_reopen(const struct lq_client *client,
                                const struct lilyq_hooks *hooks, bool with_api,
                                struct lq_client **out)
{
    struct lq_arena *const arena = client->diags->arena;
    const size_t size = client->route.count * sizeof(*client->route.ways);
    struct lq_connection *const ways =
        lq_clone(arena, client->route.ways, size);
    struct lq_client *const copy = lq_alloc(arena, sizeof(*copy));

    *out = copy;
    if (!ways || !copy) {
        return LQ_NOMEM;
    }
    *copy = (struct lq_client){.route = client->route,
                               .diags = client->diags,
                               .vhost = client->vhost,
                               .api = client->api,
                               .redelivered = client->redelivered};
    copy->route.ways = ways;
    copy->route.begun = lq_now_millis();
    copy->route.management = NULL;
    use_hooks(copy, hooks);
    return with_api && client->management ? open_api(copy) : LQ_OK;
}

void lq_client_set_vhost(struct lq_client *client, const char *vhost)
{
    lq_lazy_close(&client->amqp);
    lq_lazy_init(&client->amqp, &client->route, client->hooks, client->diags);
    client->vhost = vhost;
    client->route.wait_from = lq_now_millis() - client->route.begun;
    for (size_t i = 0; i < client->route.count; ++i) {
        client->route.ways[i].vhost = vhost;
    }
    client->api.peer.vhost = vhost;
    if (client->management) {
        lq_management_set_vhost(client->management, vhost);
    }
}

bool lq_client_is_stopped(const struct lq_client *client)
{
    return lq_hooks_stop(client->hooks);
}

const char *lq_client_api_address(const struct lq_client *client)
{
    return lq_management_address(client->diags->arena, &client->api);
}

void lq_client_close(struct lq_client *client)
{
    if (client) {
        lq_lazy_close(&client->amqp);
        lq_management_close(client->management);
    }
}

void lq_client_preview(struct lq_client *client)
{
    client->is_preview = client->api.assumes_tags = true;
    client->route.check = LILYQ_CHECK_NONE;
}
