#include "broker/url_query.h"

#include "base/text.h"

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

/* Each reader applies a value and returns NULL, or says what is wrong. */

static const char *read_path(const char *value, const char **out)
{
    *out = value;
    return *value ? NULL : "must name a file";
}

static const char *read_ca_file(struct url_query *query, const char *value)
{
    return read_path(value, &query->connection->tls_ca_file);
}

static const char *read_cert_file(struct url_query *query, const char *value)
{
    return read_path(value, &query->connection->tls_cert_file);
}

static const char *read_key_file(struct url_query *query, const char *value)
{
    return read_path(value, &query->connection->tls_key_file);
}

static const char *read_verify(struct url_query *query, const char *value)
{
    query->connection->insecure = lq_str_equal(value, "verify_none");
    return query->connection->insecure || lq_str_equal(value, "verify_peer")
               ? NULL
               : "must be verify_peer or verify_none";
}

static const char *read_server_name(struct url_query *query, const char *value)
{
    const char *const host = query->connection->host;

    return strcasecmp(value, host ? host : "localhost") == 0
               ? NULL
               : "must be the URL's host, which lilyq sends and verifies";
}

/* AMQPLAIN carries the same user and password as PLAIN. */
static const char *read_mechanism(struct url_query *query, const char *value)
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
    return NULL;
}

static const char *read_timeout(struct url_query *query, const char *value)
{
    uint64_t millis = 0;

    if (lq_parse_u64(value, &millis) != LQ_NUMBER_OK ||
        millis > TIMEOUT_MAX_MILLIS) {
        return "must be a number of milliseconds, at most a day";
    }
    query->connection->connect_timeout_millis = (unsigned)millis;
    return NULL;
}

static const struct url_parameter {
    const char *name;
    /* NULL: the parameter is ignored */
    const char *(*read)(struct url_query *query, const char *value);
    bool needs_tls;
} parameters[] = {
    {"cacertfile", read_ca_file, true},
    {"certfile", read_cert_file, true},
    {"keyfile", read_key_file, true},
    {"verify", read_verify, true},
    {"server_name_indication", read_server_name, true},
    {"auth_mechanism", read_mechanism, false},
    {"connection_timeout", read_timeout, false},
    {.name = "heartbeat"},
    {.name = "channel_max"},
    {.name = "frame_max"},
    /* not in RabbitMQ's list, but in the URLs of widespread clients */
    {.name = "blocked_connection_timeout"},
    {.name = "channelMax"},
    {.name = "connection_attempts"},
    {.name = "connection_name"},
    {.name = "frameMax"},
    {.name = "heartbeat_interval"},
    {.name = "locale"},
    {.name = "name"},
    {.name = "retry_delay"},
    {.name = "socket_timeout"},
    {.name = "stack_timeout"},
};

static const struct url_parameter *find_parameter(const char *name)
{
    for (size_t i = 0; i < sizeof(parameters) / sizeof(*parameters); ++i) {
        if (lq_str_equal(parameters[i].name, name)) {
            return &parameters[i];
        }
    }
    return NULL;
}

static enum lq_status refuse(const struct lq_url *url, const char *name,
                             const char *problem)
{
    return lq_error(url->diags, NULL, "%s parameter '%s' %s", url->what, name,
                    problem);
}

static enum lq_status apply(struct url_query *query, const char *name,
                            const char *value)
{
    const struct url_parameter *const parameter = find_parameter(name);
    const char *problem = NULL;

    if (!parameter) {
        problem = "is not supported, see lilyq-connection(7)";
    } else if (parameter->needs_tls && !query->connection->tls) {
        problem = "needs amqps://";
    } else if (parameter->read) {
        problem = parameter->read(query, value);
    } else {
        lq_warning(query->url->diags, NULL, "%s parameter '%s' is ignored",
                   query->url->what, name);
    }
    return problem ? refuse(query->url, name, problem) : LQ_OK;
}

/* Reads one "name=value" of `length` bytes. */
static enum lq_status read_pair(struct url_query *query, const char *pair,
                                size_t length)
{
    const size_t name_length = strcspn(pair, "=&");
    const char *value = "";
    enum lq_status status = LQ_OK;

    if (name_length == length) {
        return lq_url_fail(query->url, "must write a parameter as name=value");
    }
    status = lq_url_decode(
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
