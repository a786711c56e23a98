#include "broker/identity.h"

#include "broker/amqp/amqp.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/base/version.h"
#include "core/json/value.h"

#include <string.h>
#include <strings.h>

/* A busy node, or another node of a cluster, shows news late: 6 s in all. */
#define ATTEMPTS 16
#define PAUSE_STEP_MILLIS 50

/* What a list of connections says about the one that was just opened. */
enum connection_evidence {
    CONNECTION_ABSENT,
    CONNECTION_POSSIBLE, /* a new one from another address, or no list */
    CONNECTION_LISTED
};

/* With a certificate or an OAuth 2 token, the broker chooses the user name. */
static bool knows_user(const struct lq_connection *connection)
{
    return connection->username && *connection->username &&
           connection->password && !lq_has_prefix(connection->password, "eyJ");
}

/* The user's connections; NULL: not shown. */
static json_t *list_connections(struct lq_identity_check *check)
{
    struct lq_diags *const diags =
        lq_management_tell(check->management, &check->ignored);
    const char *const reader = lq_management_user(check->management);
    struct lq_response response;
    json_t *list = NULL;
    enum lq_status status =
        lq_management_get(check->management, check->path, &response);

    /*
     * 3.10 fails for a user without the monitoring tag. Its general list is as
     * fresh, unlike that of later versions.
     */
    if (status == LQ_OK && response.status == 500 && response.length == 0 &&
        reader && lq_str_equal(reader, check->connection->username)) {
        check->path = "connections?disable_stats=true";
        check->needs_old_broker = true;
        status = lq_management_get(check->management, check->path, &response);
    }
    if (status == LQ_OK && response.status == 200) {
        status = lq_response_json(&response, &check->ignored, &list);
    }
    lq_management_tell(check->management, diags);
    return status == LQ_OK && json_is_array(list) ? list : NULL;
}

void lq_identity_begin(struct lq_identity_check *check,
                       struct lq_management *management,
                       const struct lq_connection *connection,
                       struct lq_arena *arena)
{
    *check = (struct lq_identity_check){.connection = connection};
    if (!management || !knows_user(connection)) {
        return;
    }
    check->management = management;
    check->path = lq_format(arena, "connections/username/%s",
                            lq_url_encode(arena, connection->username));
    lq_diags_init(&check->ignored, arena);
    lq_map_init(&check->earlier, arena);
    lq_map_init(&check->arrived, arena);
    json_t *const list = list_connections(check);
    for (size_t i = 0; i < json_array_size(list); ++i) {
        lq_map_keep(&check->earlier,
                    lq_json_get_text(json_array_get(list, i), "name", ""),
                    check);
    }
    if (!list) {
        check->management = NULL;
    }
}

static enum connection_evidence find_connection(struct lq_identity_check *check,
                                                const char *wanted)
{
    json_t *const list = list_connections(check);
    enum connection_evidence found =
        list ? CONNECTION_ABSENT : CONNECTION_POSSIBLE;

    for (size_t i = 0; i < json_array_size(list) && found != CONNECTION_LISTED;
         ++i) {
        const json_t *const item = json_array_get(list, i);
        const char *const name = lq_json_get_text(item, "name", "");

        if (lq_json_text_is(item, "vhost", check->connection->vhost) &&
            !lq_map_get(&check->earlier, name)) {
            lq_map_keep(&check->arrived, name, check);
            found = lq_str_equal(name, wanted) ? CONNECTION_LISTED
                                               : CONNECTION_POSSIBLE;
        }
    }
    return found;
}

static enum lq_status report_mismatch(const struct lq_management *management,
                                      const struct lq_broker *broker,
                                      const char *missing,
                                      struct lq_diags *diags)
{
    lq_error(
        diags, NULL,
        "%s and the management API %s are not the same broker: the API does "
        "not show this run's %s; correct one of the two URLs, or reconnect a "
        "node that is cut off from the others",
        lq_amqp_server(broker).address, lq_management_url(management, ""),
        missing);
    return LQ_REFUSED;
}

enum lq_status lq_identity_verify(struct lq_identity_check *check,
                                  struct lq_broker *broker,
                                  struct lq_diags *diags)
{
    enum connection_evidence found = CONNECTION_ABSENT;

    if (!check->management) {
        return LQ_OK;
    }
    const struct lq_amqp_server server = lq_amqp_server(broker);
    if (!server.is_rabbitmq) {
        return LQ_OK; /* a pooling proxy may reuse an earlier connection */
    }
    for (uint64_t i = 0; i < ATTEMPTS && found == CONNECTION_ABSENT; ++i) {
        lq_sleep(i * PAUSE_STEP_MILLIS);
        found = find_connection(check, server.connection_name);
        if (check->needs_old_broker &&
            !lq_broker_does(lq_version_of(server.version),
                            LQ_DOES_LISTS_CONNECTIONS_AT_ONCE)) {
            found = CONNECTION_POSSIBLE;
        }
    }
    broker->identified = found == CONNECTION_LISTED;
    return lq_arena_status(
        diags->arena,
        found == CONNECTION_ABSENT
            ? report_mismatch(check->management, broker, "connection", diags)
            : LQ_OK);
}

bool lq_identity_saw_close(struct lq_identity_check *check)
{
    for (uint64_t i = 0; i < ATTEMPTS && check->arrived.count > 0; ++i) {
        size_t left = 0;

        lq_sleep(i * PAUSE_STEP_MILLIS);
        const json_t *const list = list_connections(check);
        for (size_t j = 0; j < json_array_size(list); ++j) {
            const char *const name =
                lq_json_get_text(json_array_get(list, j), "name", "");

            left += lq_map_get(&check->arrived, name) != NULL;
        }
        if (left < check->arrived.count) {
            return list != NULL;
        }
    }
    return false;
}

/* What follows the '@' of a node name; "" without one. */
static const char *host_of(const char *name)
{
    const char *const at = strchr(name, '@');

    return at ? at + 1 : "";
}

/* One of two host names may lack the domain of the other. */
static bool is_same_host(const char *one, const char *other)
{
    const size_t a = strlen(one);
    const size_t b = strlen(other);
    const size_t shorter = a < b ? a : b;

    return strncasecmp(one, other, shorter) == 0 &&
           (a == b || (a < b ? other : one)[shorter] == '.');
}

/* Nodes on "localhost" share a machine, whose name `local_host` then is. */
static bool is_name_of_node(const char *name, const char *local_host,
                            json_t *nodes)
{
    const size_t prefix = strcspn(name, "@") + 1;

    for (void *at = json_object_iter(nodes); at;
         at = json_object_iter_next(nodes, at)) {
        const char *const node = json_object_iter_key(at);
        const char *const host = lq_str_equal(host_of(node), "localhost")
                                     ? local_host
                                     : host_of(node);

        if (*host && strncmp(name, node, prefix) == 0 &&
            is_same_host(host_of(name), host)) {
            return true;
        }
    }
    return false;
}

/* Short node names repeat between environments, whose domains then differ. */
static bool share_domain(const char *one, const char *other)
{
    const char *const a = strchr(host_of(one), '.');
    const char *const b = strchr(host_of(other), '.');

    return !a || !b || strcasecmp(a, b) == 0;
}

bool lq_are_names_of_nodes(const char *one, const char *other, json_t *nodes)
{
    return (json_object_get(nodes, one) || share_domain(one, other)) &&
           is_name_of_node(one, host_of(other), nodes) &&
           is_name_of_node(other, host_of(other), nodes);
}

/* The API cannot show a holder that is not UTF-8 as it is. */
static bool is_held_by(const json_t *queue, const char *holder)
{
    const json_t *const arguments = json_object_get(queue, "arguments");

    return !lq_utf8_valid(holder, strlen(holder)) ||
           lq_json_text_is(arguments, "x-lilyq-holder", holder);
}

enum lq_status lq_identity_verify_lock(struct lq_management *management,
                                       const struct lq_held_lock *lock,
                                       struct lq_broker *broker,
                                       struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *const path = lq_format(arena, "queues/%s/%s?disable_stats=true",
                                       lq_url_encode(arena, lock->vhost),
                                       lq_url_encode(arena, lock->queue));

    for (uint64_t i = 0; i < ATTEMPTS && !broker->identified; ++i) {
        json_t *queue = NULL;

        lq_sleep(i * PAUSE_STEP_MILLIS);
        const enum lq_status status =
            lq_management_json(management, path, LQ_JSON_IF_FOUND, &queue);
        if (status != LQ_OK) {
            return status;
        }
        broker->identified = queue && is_held_by(queue, lock->holder);
    }
    return broker->identified
               ? LQ_OK
               : report_mismatch(management, broker, "lock", diags);
}
