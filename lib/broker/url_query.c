#include "broker/url_query.h"

#include "core/base/bytes.h"
#include "core/base/text.h"

#include <string.h>
#include <strings.h>

#define TIMEOUT_MAX_MILLIS 86400000

/* A query while it is read. */
struct url_query {
    const struct lq_url *url;
    struct lq_connection *connection;
    bool names_mechanism;
    bool allows_password;
    bool allows_certificate;
};

/* Applies a parameter of TLS and returns NULL, or says what is wrong. */
static const char *read_tls(struct lq_connection *connection, const char *name,
                            const char *value)
{
    if (!connection->tls) {
        return "needs amqps://";
    }
    if (lq_str_equal(name, "verify")) {
        connection->insecure = lq_str_equal(value, "verify_none");
        return connection->insecure || lq_str_equal(value, "verify_peer")
                   ? NULL
                   : "must be verify_peer or verify_none";
    }
    if (lq_str_equal(name, "server_name_indication")) {
        const char *const host = connection->host;

        return strcasecmp(value, host ? host : "localhost") == 0
                   ? NULL
                   : "must be the URL's host, which lilyq sends and verifies";
    }
    if (lq_str_equal(name, "cacertfile")) {
        connection->tls_ca_file = value;
    } else if (lq_str_equal(name, "certfile")) {
        connection->tls_cert_file = value;
    } else {
        connection->tls_key_file = value;
    }
    return *value ? NULL : "must name a file";
}

/* AMQPLAIN carries the same user and password as PLAIN. */
static void read_mechanism(struct url_query *query, const char *value)
{
    query->names_mechanism = true;
    if (strcasecmp(value, "external") == 0) {
        query->allows_certificate = true;
    } else if (strcasecmp(value, "plain") == 0) {
        query->allows_password = true;
    } else if (strcasecmp(value, "amqplain") == 0) {
        query->allows_password = true;
        lq_warning(query->url->diags, NULL,
                   "%s parameter 'auth_mechanism=amqplain' is ignored: lilyq "
                   "sends a password with PLAIN",
                   query->url->what);
    }
}

static const char *const of_tls[] = {
    "cacertfile", "certfile", "keyfile", "verify", "server_name_indication",
    NULL};

static const char *const ignored[] = {
    "heartbeat", "channel_max", "frame_max",
    /* not in RabbitMQ's list, but in the URLs of widespread clients */
    "blocked_connection_timeout", "channelMax", "connection_attempts",
    "connection_name", "frameMax", "heartbeat_interval", "locale", "name",
    "retry_delay", "socket_timeout", "stack_timeout", NULL};

static enum lq_status refuse(const struct lq_url *url, const char *name,
                             const char *problem)
{
    return lq_error(url->diags, NULL, "%s parameter '%s' %s", url->what, name,
                    problem);
}

static enum lq_status apply(struct url_query *query, const char *name,
                            const char *value)
{
    const char *problem = NULL;
    uint64_t millis = 0;

    if (lq_bytes_among(lq_bytes_of(name), of_tls)) {
        problem = read_tls(query->connection, name, value);
    } else if (lq_str_equal(name, "auth_mechanism")) {
        read_mechanism(query, value);
    } else if (lq_bytes_among(lq_bytes_of(name), ignored)) {
        lq_warning(query->url->diags, NULL, "%s parameter '%s' is ignored",
                   query->url->what, name);
    } else if (!lq_str_equal(name, "connection_timeout")) {
        problem = "is not supported, see lilyq-connection(7)";
    } else if (lq_parse_u64(value, &millis) != LQ_NUMBER_OK ||
               millis > TIMEOUT_MAX_MILLIS) {
        problem = "must be a number of milliseconds, at most a day";
    } else {
        query->connection->connect_timeout_millis = (unsigned)millis;
    }
    return problem ? refuse(query->url, name, problem) : LQ_OK;
}

/* Reads one "name=value" of `length` bytes. */
static enum lq_status read_pair(struct url_query *query, const char *pair,
                                size_t length)
{
    const size_t name_length = strcspn(pair, "=&");
    const char *value = "";

    if (name_length == length) {
        return lq_url_fail(query->url, "must write a parameter as name=value");
    }
    const enum lq_status status = lq_url_decode(
        query->url,
        (struct lq_url_part){pair + name_length + 1, length - name_length - 1},
        &value);
    if (status != LQ_OK) {
        return status;
    }
    return apply(query, lq_strndup(query->url->diags->arena, pair, name_length),
                 value);
}

enum lq_status lq_url_query_read(const struct lq_url *url, const char *query,
                                 struct lq_connection *out)
{
    struct url_query state = {.url = url, .connection = out};
    enum lq_status status = LQ_OK;

    for (const char *at = query + strspn(query, "&"); *at;
         at += strspn(at, "&")) {
        const size_t length = strcspn(at, "&");

        status = lq_worse(status, read_pair(&state, at, length));
        at += length;
    }
    if (state.names_mechanism && !state.allows_password &&
        !state.allows_certificate) {
        return refuse(url, "auth_mechanism", "must allow plain or external");
    }
    out->external_login = state.allows_certificate && !state.allows_password;
    return status;
}
