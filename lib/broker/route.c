#include "broker/route.h"

#include "broker/identity.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/file.h"
#include "core/base/hooks.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

/* URLs that were read: those of a management API, or of a broker. */
struct endpoint {
    struct lilyq_url url;  /* first: callers hold a pointer to it */
    struct lq_place place; /* of the errors in them */
    struct lq_connection *ways;
    size_t count;
    const char *prefix;               /* of a management API */
    const struct lq_api_nodes *nodes; /* of the same; NULL: it has one URL */
    struct lq_connection proxy;       /* of the same; no host: none */
    enum lilyq_broker_check check;    /* of the same */
    bool check_writes;
    bool tls_ca_adds; /* as in struct lq_connection */
    bool is_default;  /* no URL was given */
};

static const struct endpoint *endpoint_of(const struct lilyq_url *url)
{
    return (const struct endpoint *)url;
}

static bool is_near(const char *host)
{
    return !host || lq_str_equal(host, "localhost") ||
           lq_str_equal(host, "::1") || lq_has_prefix(host, "127.");
}

static bool is_repeated(const struct lq_diags *diags, size_t index)
{
    for (size_t i = 0; i < index; ++i) {
        if (lq_str_equal(lq_diags_at(diags, i)->text,
                         lq_diags_at(diags, index)->text)) {
            return true;
        }
    }
    return false;
}

/* Adds the place to what was found wrong. */
static void hand_on(const struct lq_diags *told, const struct lq_place *place,
                    struct lq_diags *diags)
{
    for (size_t i = 0; i < told->items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(told, i);

        if (diag->severity == LQ_ERROR) {
            lq_error(diags, place, "%s", diag->text);
        } else if (!told->error_count && !is_repeated(told, i)) {
            lq_warning(diags, place, "%s", diag->text);
        }
    }
}

/* Reads the URLs into an endpoint, whose place is already set. */
static enum lq_status read_ways(const char *url, bool is_management,
                                struct lq_diags *diags, struct endpoint *out)
{
    struct lq_management_settings management = {.prefix = NULL};
    enum lq_status status = LQ_OK;

    if (!is_management) {
        return lq_url_list_parse(url ? url : "amqp://", diags, &out->ways,
                                 &out->count);
    }
    status = lq_management_urls_parse(url, diags, &management);
    out->ways = lq_clone(diags->arena, &management.peer, sizeof(*out->ways));
    if (!out->ways) {
        return LQ_NOMEM;
    }
    out->count = 1;
    out->prefix = management.prefix;
    out->nodes = management.nodes;
    for (size_t i = 0; status == LQ_OK && out->nodes && i < out->nodes->count;
         ++i) {
        out->url.is_remote |= !is_near(out->nodes->items[i].host);
    }
    return status;
}

static enum lq_status read_url(const char *url, bool is_management,
                               const char *source, struct lq_diags *diags,
                               const struct lilyq_url **out)
{
    struct endpoint *const endpoint = lq_alloc(diags->arena, sizeof(*endpoint));
    struct lq_diags told;
    enum lq_status status = LQ_NOMEM;

    *out = NULL;
    if (!endpoint) {
        return LQ_NOMEM;
    }
    lq_diags_init(&told, diags->arena);
    if (source) {
        endpoint->place.file = lq_strdup(diags->arena, source);
    }
    endpoint->is_default = !url;
    status = read_ways(url, is_management, &told, endpoint);
    hand_on(&told, &endpoint->place, diags);
    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < endpoint->count; ++i) {
        const struct lq_connection *const way = &endpoint->ways[i];

        endpoint->url.tls |= way->tls;
        endpoint->url.has_password |= way->password != NULL;
        endpoint->url.is_remote |= !is_near(way->host);
    }
    *out = &endpoint->url;
    return LQ_OK;
}

enum lq_status lq_read_broker_url(const char *url, const char *source,
                                  struct lq_diags *diags,
                                  const struct lilyq_url **out)
{
    return read_url(url, false, source, diags, out);
}

enum lq_status lq_read_management_url(const char *url, const char *source,
                                      struct lq_diags *diags,
                                      const struct lilyq_url **out)
{
    return read_url(url, true, source, diags, out);
}

enum lq_status lq_read_proxy_url(const char *url, const char *source,
                                 struct lq_diags *diags,
                                 const struct lilyq_url **management)
{
    const struct lq_place place = {
        .file = source ? lq_strdup(diags->arena, source) : NULL};
    struct endpoint *const copy = lq_alloc(diags->arena, sizeof(*copy));
    struct lq_diags told;
    enum lq_status status = LQ_OK;

    if (!copy) {
        return LQ_NOMEM;
    }
    if (!*management) {
        return lq_error(diags, &place, "a proxy needs a management URL");
    }
    *copy = *endpoint_of(*management);
    lq_diags_init(&told, diags->arena);
    status = lq_proxy_url_parse(url, &told, &copy->proxy);
    hand_on(&told, &place, diags);
    if (status == LQ_OK) {
        *management = &copy->url;
    }
    return status;
}

enum lq_status lq_set_broker_check(enum lilyq_broker_check check, bool writes,
                                   struct lq_diags *diags,
                                   const struct lilyq_url **management)
{
    struct endpoint *const copy = lq_alloc(diags->arena, sizeof(*copy));

    if (!copy) {
        return LQ_NOMEM;
    }
    if (!*management || (unsigned)check > LILYQ_CHECK_NO_OTHER_NAME) {
        return lq_error(
            diags, NULL,
            "a broker check needs a management URL and a known level");
    }
    *copy = *endpoint_of(*management);
    copy->check = check;
    copy->check_writes = writes;
    *management = &copy->url;
    return LQ_OK;
}

enum lq_status lq_keep_system_authorities(struct lq_diags *diags,
                                          const struct lilyq_url **url)
{
    if (!*url) {
        return lq_error(diags, NULL, "authorities need a URL that was read");
    }
    struct endpoint *const copy =
        lq_clone(diags->arena, endpoint_of(*url), sizeof(*copy));
    if (!copy) {
        return LQ_NOMEM;
    }
    copy->tls_ca_adds = true;
    *url = &copy->url;
    return LQ_OK;
}

bool lq_has_management(const struct lilyq_connection *connection)
{
    return connection->read_management_url || connection->management_url;
}

static void set_if(const char **out, const char *value)
{
    if (value) {
        *out = value;
    }
}

/* If so, certificates are not meant for a broker without TLS. */
static bool has_tls_elsewhere(const struct lilyq_connection *connection)
{
    if (connection->read_management_url) {
        return connection->read_management_url->tls ||
               endpoint_of(connection->read_management_url)->proxy.tls;
    }
    return connection->management_url &&
           strncasecmp(connection->management_url, "https://", 8) == 0;
}

/* Refuses settings that would leave a TLS parameter of the URL unused. */
static enum lq_status
check_parameters(const struct lq_connection *way,
                 const struct lilyq_connection *connection,
                 const struct lq_place *place, struct lq_diags *diags)
{
    const struct {
        const char *parameter;
        const char *in_url;
        const char *given;
    } files[] = {
        {"cacertfile", way->tls_ca_file, connection->tls_ca_file},
        {"certfile", way->tls_cert_file, connection->tls_cert_file},
        {"keyfile", way->tls_key_file, connection->tls_key_file},
    };
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < LQ_COUNT_OF(files); ++i) {
        if (files[i].in_url && files[i].given &&
            !lq_str_equal(files[i].in_url, files[i].given)) {
            status =
                lq_error(diags, place,
                         "broker URL parameter '%s' names '%s', but an option "
                         "or key names '%s': keep one",
                         files[i].parameter, files[i].in_url, files[i].given);
        }
    }
    if (way->insecure && !connection->insecure) {
        status = lq_error(
            diags, place,
            "broker URL parameter 'verify=verify_none' turns off certificate "
            "checks: remove it, or confirm it with '--insecure'");
    }
    if (way->external_login &&
        !(way->tls && (way->tls_cert_file || connection->tls_cert_file))) {
        status = lq_error(diags, place,
                          "broker URL parameter 'auth_mechanism=external' "
                          "needs amqps:// and a client certificate");
    }
    return status;
}

/* Adds what the URL leaves open, and what takes precedence over it. */
static void complete(struct lq_connection *way,
                     const struct lilyq_connection *connection)
{
    set_if(&way->vhost, connection->vhost);
    set_if(&way->username, connection->username);
    set_if(&way->password, connection->password);
    if (way->tls || !has_tls_elsewhere(connection)) {
        set_if(&way->tls_ca_file, connection->tls_ca_file);
        set_if(&way->tls_cert_file, connection->tls_cert_file);
        set_if(&way->tls_key_file, connection->tls_key_file);
    }
    way->insecure = connection->insecure;
    if (way->external_login) {
        way->username = NULL;
    }
    if (connection->connect_timeout_millis) {
        way->connect_timeout_millis = connection->connect_timeout_millis;
    }
    way->timeout_millis = connection->timeout_millis;
    way->answer_timeout_millis = connection->answer_timeout_millis;
    lq_connection_settle(way);
}

/* Each connection loads the TLS files anew, which a pipe does not allow. */
static enum lq_status keep_tls_streams(struct lq_connection *way,
                                       struct lq_diags *diags)
{
    enum lq_status status =
        lq_keep_stream(way->tls_ca_file, diags, &way->tls_ca);

    if (status == LQ_OK) {
        status = lq_keep_stream(way->tls_cert_file, diags, &way->tls_cert);
    }
    return status == LQ_OK
               ? lq_keep_stream(way->tls_key_file, diags, &way->tls_key)
               : status;
}

/* LQ_OK if the two are the same; NULL means the certificate's user. */
static enum lq_status compare(const char *what, const char *one,
                              const char *other, const struct lq_place *place,
                              struct lq_diags *diags)
{
    static const char nobody[] = "that of the certificate";
    const char *const a = one ? one : nobody;
    const char *const b = other ? other : nobody;

    return lq_str_equal(a, b)
               ? LQ_OK
               : lq_error(diags, place,
                          "broker URLs must name the same %s, not '%s' and "
                          "'%s'",
                          what, a, b);
}

/*
 * The same must be done whichever way is used, and a node that is down must not
 * make a password travel unencrypted.
 */
static enum lq_status compare_ways(const struct lq_connection *one,
                                   const struct lq_connection *other,
                                   const struct lq_place *place,
                                   struct lq_diags *diags)
{
    enum lq_status status =
        compare("virtual host", one->vhost, other->vhost, place, diags);

    if (status == LQ_OK) {
        status = compare("user", one->username, other->username, place, diags);
    }
    if (status == LQ_OK && !one->password != !other->password) {
        return lq_error(diags, place,
                        "broker URLs must all have a password, or none");
    }
    if (status == LQ_OK && one->tls != other->tls) {
        return lq_error(diags, place,
                        "broker URLs must all begin with amqps://, or all "
                        "with amqp://");
    }
    return status;
}

enum lq_status lq_resolve(const struct lilyq_connection *connection,
                          struct lq_diags *diags, struct lq_route *out)
{
    const struct endpoint *const api =
        endpoint_of(connection->read_management_url);
    const struct lilyq_url *url = connection->read_url;
    struct lq_link **const links =
        lq_alloc(diags->arena, sizeof(struct lq_link *));
    enum lq_status status =
        url ? LQ_OK : lq_read_broker_url(connection->url, NULL, diags, &url);
    const struct endpoint *const broker = endpoint_of(url);

    if (status != LQ_OK) {
        return status;
    }
    *out = (struct lq_route){
        .ways = lq_clone(diags->arena, broker->ways,
                         broker->count * sizeof(*out->ways)),
        .count = broker->count,
        .wait_millis = connection->wait_millis,
        .begun = lq_now_millis(),
        .check = api ? api->check : LILYQ_CHECK_NONE,
        .check_writes = api && api->check_writes,
        .is_default = broker->is_default,
    };
    if (!out->ways || !links) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; status == LQ_OK && i < out->count; ++i) {
        status =
            check_parameters(&out->ways[i], connection, &broker->place, diags);
        complete(&out->ways[i], connection);
        out->ways[i].links = links;
        out->ways[i].tls_ca_adds = broker->tls_ca_adds;
        if (status == LQ_OK) {
            status = keep_tls_streams(&out->ways[i], diags);
        }
        if (status == LQ_OK) {
            status = compare_ways(&out->ways[0], &out->ways[i], &broker->place,
                                  diags);
        }
    }
    return status;
}

/* A user of another name needs a password of its own. */
static enum lq_status find_login(const struct lq_connection *way,
                                 const struct lq_place *place,
                                 struct lq_diags *diags,
                                 struct lq_connection *peer)
{
    const bool same =
        !peer->username ||
        (way->username && lq_str_equal(peer->username, way->username));

    if (!same && !peer->password) {
        return lq_error(diags, place,
                        "management URL names another user, and must "
                        "have the password too");
    }
    if (!peer->username) {
        peer->username = way->username;
    }
    if (!peer->password) {
        peer->password = way->password;
    }
    return LQ_OK;
}

enum lq_status lq_resolve_management(const struct lilyq_connection *connection,
                                     const struct lq_route *route,
                                     struct lq_diags *diags,
                                     struct lq_management_settings *out)
{
    const struct lq_connection *const way = &route->ways[0];
    struct lq_connection *const peer = &out->peer;
    const struct lilyq_url *url = connection->read_management_url;
    enum lq_status status =
        url ? LQ_OK
            : lq_read_management_url(connection->management_url, NULL, diags,
                                     &url);
    const struct endpoint *const management = endpoint_of(url);

    *out = (struct lq_management_settings){.prefix = NULL};
    if (status != LQ_OK) {
        return status;
    }
    out->peer = management->ways[0];
    out->prefix = management->prefix;
    out->proxy = management->proxy;
    if (management->nodes) {
        out->nodes =
            lq_clone(diags->arena, management->nodes, sizeof(*out->nodes));
        if (!out->nodes) {
            return LQ_NOMEM;
        }
    }
    status = find_login(way, &management->place, diags, peer);
    peer->vhost = way->vhost;
    peer->links = way->links;
    peer->insecure = way->insecure;
    peer->tls_ca_adds = way->tls_ca_adds;
    out->proxy.tls_ca_adds = way->tls_ca_adds;
    peer->connect_timeout_millis = way->connect_timeout_millis;
    peer->timeout_millis = way->timeout_millis;
    peer->answer_timeout_millis = way->answer_timeout_millis;
    if (peer->tls) {
        peer->tls_ca_file = connection->tls_ca_file;
        peer->tls_cert_file = connection->tls_cert_file;
        peer->tls_key_file = connection->tls_key_file;
        set_if(&peer->tls_ca_file, way->tls_ca_file);
        set_if(&peer->tls_cert_file, way->tls_cert_file);
        set_if(&peer->tls_key_file, way->tls_key_file);
    }
    if (out->proxy.tls) {
        out->proxy.tls_ca_file = connection->tls_ca_file;
        set_if(&out->proxy.tls_ca_file, way->tls_ca_file);
    }
    lq_management_settle(out);
    if (status == LQ_OK) {
        status = keep_tls_streams(peer, diags);
    }
    return status == LQ_OK ? keep_tls_streams(&out->proxy, diags) : status;
}

static const char *address_of(struct lq_arena *arena,
                              const struct lq_management_settings *management,
                              size_t node)
{
    const struct lq_management_settings at = lq_management_at(management, node);
    const char *const address = lq_connection_address(arena, &at.peer);
    const char *const prefix = at.prefix ? at.prefix : "";
    const char *const shown = lq_shown(arena, prefix);

    return lq_format(arena, "%s://%s%s", at.peer.tls ? "https" : "http",
                     address, shown);
}

const char *
lq_management_address(struct lq_arena *arena,
                      const struct lq_management_settings *management)
{
    return address_of(arena, management,
                      management->nodes ? management->nodes->current : 0);
}

const char *
lq_management_addresses(struct lq_arena *arena,
                        const struct lq_management_settings *management)
{
    const char *all = address_of(arena, management, 0);

    for (size_t i = 1; management->nodes && i < management->nodes->count; ++i) {
        all = lq_format(arena, "%s, %s", all, address_of(arena, management, i));
    }
    return all;
}

#define FIRST_PAUSE_MILLIS 50
#define LONGEST_PAUSE_MILLIS 1000
#define SLICE_MILLIS 50            /* how soon a stop is noticed */
#define FIRST_SILENCE_MILLIS 15000 /* between two notices; then ever longer */

/* Sleeps until the moment comes or the hooks say stop. */
static void sleep_until(uint64_t moment, const struct lilyq_hooks *hooks)
{
    while (lq_now_millis() < moment && !lq_hooks_stop(hooks)) {
        lq_sleep(SLICE_MILLIS);
    }
}

static uint64_t spent(const struct lq_route *route)
{
    return lq_now_millis() - route->begun;
}

bool lq_route_has_time(const struct lq_route *route)
{
    const unsigned limit = route->ways[0].timeout_millis;

    return !limit || spent(route) < limit;
}

uint64_t lq_route_deadline(const struct lq_route *route)
{
    return route->begun + route->ways[0].timeout_millis;
}

unsigned lq_route_wait_left(const struct lq_route *route)
{
    return lq_route_has_time(route)
               ? (unsigned)lq_millis_until(route->begun + route->wait_millis)
               : 0;
}

/* When to say again that the run waits. */
struct silence {
    uint64_t end; /* lq_now_millis() */
    uint64_t millis;
};

/* Says at once, and then ever more rarely, what a run waits for until `end`. */
static void tell_waiting(struct silence *silence, uint64_t end,
                         const struct lilyq_hooks *hooks,
                         const struct lq_diags *diags)
{
    const size_t count = diags->items.count;

    if (!hooks->notice || count == 0 || lq_millis_until(silence->end) > 0) {
        return;
    }
    hooks->notice(hooks->data,
                  lq_format(diags->arena, "trying for up to %u s more: %s",
                            (unsigned)((lq_millis_until(end) + 999) / 1000),
                            lq_diags_at(diags, count - 1)->text));
    silence->end = lq_now_millis() + silence->millis;
    silence->millis *= 2;
}

enum lq_status lq_persist(const struct lq_route *route,
                          const struct lilyq_hooks *hooks,
                          struct lq_diags *diags,
                          enum lq_status (*attempt)(void *data), void *data)
{
    const struct lq_diags before = *diags;
    const unsigned whole = route->ways[0].timeout_millis;
    const uint64_t waited = route->wait_from + route->wait_millis;
    const uint64_t limit = whole ? lq_min(waited, whole) : waited;
    struct silence silence = {.millis = FIRST_SILENCE_MILLIS};
    uint64_t pause = FIRST_PAUSE_MILLIS;
    enum lq_status status = attempt(data);

    while (status == LQ_LOST && spent(route) < limit && !lq_hooks_stop(hooks)) {
        tell_waiting(&silence, route->begun + limit, hooks, diags);
        sleep_until(lq_min(lq_now_millis() + pause, route->begun + limit),
                    hooks);
        if (!lq_route_has_time(route) || lq_hooks_stop(hooks)) {
            return status;
        }
        pause = lq_min(pause * 2, LONGEST_PAUSE_MILLIS);
        lq_diags_rewind(diags, &before);
        status = attempt(data);
    }
    return status;
}

/* A search for a way, under way. */
struct route_search {
    const struct lq_route *route;
    const struct lilyq_hooks *hooks;
    struct lq_diags *diags;
    const struct lq_connection *used;
    struct lq_broker *broker;
};

/* One attempt, within what is left of the run's time. */
static enum lq_status try_once(struct route_search *search)
{
    struct lq_connection limited = *search->used;
    struct lq_identity_check check;
    enum lq_status status = LQ_OK;

    limited.deadline = lq_route_deadline(search->route);
    lq_identity_begin(&check, search->route->management, &limited,
                      search->diags->arena);
    status = lq_amqp_open(&limited, search->diags, &search->broker);
    if (status == LQ_OK) {
        status = lq_identity_verify(&check, search->broker, search->diags);
    }
    if (status != LQ_OK && search->broker) {
        lq_amqp_close(search->broker);
        search->broker = NULL;
    }
    return status;
}

/* Tries each way once. */
static enum lq_status try_all(void *data)
{
    struct route_search *const search = data;
    const struct lq_diags before = *search->diags;
    const struct lq_route *const route = search->route;
    enum lq_status status = LQ_LOST;

    for (size_t i = 0; i < route->count && status == LQ_LOST; ++i) {
        if (i > 0 && (!lq_route_has_time(route) || lq_hooks_stop(search->hooks))) {
            break;
        }
        search->used = &route->ways[i];
        status = try_once(search);
    }
    if (status == LQ_OK) {
        lq_diags_excuse(search->diags, &before);
    }
    return status;
}

enum lq_status lq_route_open(const struct lq_route *route,
                             const struct lilyq_hooks *hooks,
                             struct lq_diags *diags,
                             const struct lq_connection **used,
                             struct lq_broker **out)
{
    struct route_search search = {route, hooks, diags, NULL, NULL};
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < route->count; ++i) {
        route->ways[i].stop = hooks->stop;
        route->ways[i].stop_data = hooks->data;
    }
    status = lq_persist(route, hooks, diags, try_all, &search);
    *used = search.used;
    *out = search.broker;
    return status;
}

enum lq_status lq_route_go_on(const struct lq_route *route,
                              const struct lilyq_hooks *hooks,
                              const struct lq_said *said,
                              const struct lq_connection **used,
                              struct lq_broker **out)
{
    const size_t first = (size_t)(*used - route->ways) + 1;
    const struct lq_route rest = {.ways = route->ways + first,
                                  .count = route->count - first,
                                  .begun = route->begun,
                                  .management = route->management};
    enum lq_status status = LQ_LOST;

    if (rest.count > 0 && lq_route_has_time(route) && !lq_hooks_stop(hooks)) {
        status = lq_route_open(&rest, hooks, said->diags, used, out);
    }
    if (status == LQ_OK) {
        lq_diags_excuse(said->diags, &said->before);
    }
    return status;
}

/* A batch that only looks finds the same through any node. */
static enum lq_status run_anywhere(struct lq_lazy *lazy,
                                   const struct lq_batch *batch)
{
    const struct lq_said said = {lazy->diags, *lazy->diags};
    enum lq_status status = lazy->inner->run(lazy->inner, batch);

    while (status == LQ_LOST && !lazy->inner->refused && !lazy->wrote) {
        const struct lq_connection *used = lazy->used;
        struct lq_broker *inner = NULL;

        status = lq_route_go_on(lazy->route, lazy->hooks, &said, &used, &inner);
        if (status != LQ_OK) {
            return status;
        }
        lq_amqp_close(lazy->inner);
        lazy->inner = inner;
        lazy->used = used;
        status = inner->run(inner, batch);
    }
    return status;
}

static enum lq_status connect_and_run(struct lq_broker *broker,
                                      const struct lq_batch *batch)
{
    struct lq_lazy *const lazy = (struct lq_lazy *)broker;
    enum lq_status status = LQ_OK;

    lq_batch_reset(batch);
    status = lq_lazy_connect(lazy);
    if (status == LQ_OK) {
        lazy->wrote |= batch->writes;
        status = run_anywhere(lazy, batch);
        broker->refused = lazy->inner->refused;
    }
    return status;
}

void lq_lazy_init(struct lq_lazy *lazy, const struct lq_route *route,
                  const struct lilyq_hooks *hooks, struct lq_diags *diags)
{
    *lazy = (struct lq_lazy){
        .broker = {.run = connect_and_run},
        .route = route,
        .hooks = hooks,
        .diags = diags,
    };
}

enum lq_status lq_lazy_connect(struct lq_lazy *lazy)
{
    const struct lq_connection *used = NULL;
    enum lq_status status = LQ_OK;

    if (lazy->inner) {
        return LQ_OK;
    }
    status = lq_route_open(lazy->route, lazy->hooks, lazy->diags, &used,
                           &lazy->inner);
    if (status == LQ_OK) {
        lazy->used = used;
        lazy->broker.foreign = lazy->inner->foreign;
        lazy->broker.version = lazy->inner->version;
    }
    return status;
}

void lq_lazy_close(struct lq_lazy *lazy)
{
    if (lazy->used) {
        lq_amqp_close(lazy->inner);
    }
    lazy->used = NULL;
    lazy->inner = NULL;
}
