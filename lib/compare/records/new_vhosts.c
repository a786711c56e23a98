/* The records that '--create-vhost' writes, which no file has. */

#include "compare/records/kind.h"

#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/quantity.h"

#define PERMISSIONS_MILLIS                                                     \
    15000 /* from a vhost's creation to its permissions */
#define POLL_MILLIS 200

static void append(json_t *lists, enum lq_record_kind kind, json_t *item,
                   struct lq_arena *arena)
{
    json_t *const list = json_object_get(lists, lq_record_kinds[kind].list);

    if (json_array_append_new(list, item) != 0) {
        lq_arena_note(arena, LQ_NOMEM);
    }
}

/*
 * Finds the user of AMQP, if the broker stores it. Otherwise `*out` is NULL:
 * another backend, such as OAuth 2, has the user and its permissions.
 */
static enum lq_status find_user(const struct lq_client *client,
                                const json_t *whoami, const char **out)
{
    struct lq_arena *const arena = client->diags->arena;
    const char *const name = client->route.ways->username;
    const char *const user = name && *name && !client->route.is_default
                                 ? name
                                 : lq_json_get_text(whoami, "name", "");
    json_t *found = NULL;
    const enum lq_status status = lq_management_json(
        client->management,
        lq_format(arena, "users/%s", lq_url_encode(arena, user)), LQ_JSON_IF_OK,
        &found);

    *out = found ? user : NULL;
    return status;
}

enum lq_status lq_records_await_permissions(const struct lq_client *client)
{
    struct lq_arena *const arena = client->diags->arena;
    const uint64_t millis =
        lq_min(lq_route_wait_left(&client->route), PERMISSIONS_MILLIS);
    const uint64_t until = lq_now_millis() + millis;
    json_t *found = NULL;
    const char *user = NULL;

    if (millis == 0) {
        return LQ_OK;
    }
    enum lq_status status =
        lq_management_json(client->management, "whoami", LQ_JSON_IF_OK, &found);

    status = status == LQ_OK ? find_user(client, found, &user) : status;
    while (status == LQ_OK && user) {
        status =
            lq_management_json(client->management,
                               lq_format(arena, "permissions/%s/%s",
                                         lq_url_encode(arena, client->vhost),
                                         lq_url_encode(arena, user)),
                               LQ_JSON_IF_OK, &found);
        if (found || lq_now_millis() >= until || lq_hooks_stop(client->hooks)) {
            break;
        }
        lq_sleep(POLL_MILLIS);
    }
    return status;
}

enum lq_status lq_records_plan_vhosts(const struct lq_client *client,
                                      const struct lq_array *plans,
                                      struct lq_records *out)
{
    struct lq_diags *const diags = client->diags;
    json_t *const lists = lq_json_keep(
        json_pack("{s[]s[]}", "vhosts", "permissions"), diags->arena);
    json_t *whoami = NULL;
    const char *user = NULL;
    enum lq_status status =
        lq_records_get(client->management, "whoami", diags, &whoami);

    status = status == LQ_OK ? find_user(client, whoami, &user) : status;
    for (size_t i = 0; status == LQ_OK && i < plans->count; ++i) {
        const struct lq_topology *const plan = lq_array_pointer(plans, i);
        const char *const vhost = plan->listed ? plan->vhost : client->vhost;

        append(lists, LQ_RECORD_VHOST,
               json_pack("{ssss*}", "name", vhost, "default_queue_type",
                         plan->default_queue_type),
               diags->arena);
        if (user) {
            append(lists, LQ_RECORD_PERMISSION,
                   json_pack("{ssssssssss}", "vhost", vhost, "user", user,
                             "configure", ".*", "write", ".*", "read", ".*"),
                   diags->arena);
        }
    }
    lq_records_take(lists, diags, out);
    return lq_arena_status(diags->arena, status);
}

enum lq_status lq_records_create(const struct lq_client *client,
                                 const struct lq_records *records, bool *wrote)
{
    struct lq_records_job job = {.wanted = records,
                                 .diags = client->diags,
                                 .client = client,
                                 .steps = lq_alloc_array(client->diags->arena,
                                                         records->items.count,
                                                         sizeof(*job.steps))};

    if (!job.steps) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < records->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(records, i);

        job.steps[i] = (struct lq_record_step){.record = record,
                                               .body = record->fields,
                                               .phase = LQ_RECORDS_EARLY,
                                               .outcome.result = LQ_PENDING};
    }
    const enum lq_status status = lq_records_write(&job, LQ_RECORDS_EARLY);
    *wrote |= job.wrote;
    return status;
}
