#include "base/clock.h"
#include "base/text.h"
#include "broker/amqp/amqp.h"
#include "broker/amqp/barrier.h"
#include "broker/amqp/link.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define PROBE_MILLIS 1000
#define GOODBYE_MILLIS 2000
#define REOPEN_MILLIS 200 /* until a broker has forgotten what was closed */
#define BARRIER_ATTEMPTS 3
#define BARRIER_MILLIS 5000 /* of each attempt but the last */

/* Tries one address and returns its errno; 0 when it connects. */
static int probe(const struct addrinfo *address)
{
    const int fd =
        socket(address->ai_family, address->ai_socktype, address->ai_protocol);
    struct pollfd poll_fd = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof(error);

    if (fd < 0) {
        return errno;
    }
    if (fcntl(fd, F_SETFL, O_NONBLOCK) ||
        connect(fd, address->ai_addr, address->ai_addrlen)) {
        error = errno;
    }
    if (error == EINPROGRESS && poll(&poll_fd, 1, PROBE_MILLIS) != 1) {
        error = ETIMEDOUT;
    } else if (error == EINPROGRESS &&
               getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size)) {
        error = errno;
    }
    (void)close(fd);
    return error;
}

/* Why there is no TCP connection. */
static const char *why_unreachable(struct lq_arena *arena, const char *host,
                                   unsigned port)
{
    /* rabbitmq-c says no more than "a socket error occurred" */
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    char service[16];
    int error = 0;

    (void)snprintf(service, sizeof(service), "%u", port);
    error = getaddrinfo(host, service, &hints, &list);
    if (error == EAI_MEMORY) {
        lq_arena_note(arena, LQ_NOMEM);
        return "";
    }
    if (error) {
        return lq_format(arena, "the host name cannot be resolved: %s",
                         gai_strerror(error));
    }
    for (const struct addrinfo *at = list; at; at = at->ai_next) {
        error = probe(at);
    }
    freeaddrinfo(list);
    return lq_format(arena, "cannot connect: %s",
                     error ? strerror(error) : "the connection broke");
}

/* TCP and TLS. */
static enum lq_status open_socket(struct lq_link *link)
{
    const struct lq_connection *const connection = &link->connection;
    const uint64_t millis = lq_millis_until(link->connect_deadline);
    const struct timeval limit = {.tv_sec = (time_t)(millis / 1000),
                                  .tv_usec =
                                      (suseconds_t)(millis % 1000 * 1000)};
    amqp_socket_t *socket =
        connection->tls ? NULL : amqp_tcp_socket_new(link->state);
    const enum lq_status status =
        connection->tls ? lq_amqp_tls_socket(link, &socket) : LQ_OK;
    int result = 0;

    if (status != LQ_OK || !socket) {
        return socket ? status : LQ_NOMEM;
    }
    result = amqp_socket_open_noblock(socket, connection->host,
                                      (int)connection->port, &limit);
    if (result == AMQP_STATUS_OK && connection->tls && !link->tls) {
        result = AMQP_STATUS_SSL_ERROR; /* the peer showed no certificate */
    }
    switch (result) {
    case AMQP_STATUS_TIMEOUT:
        return lq_amqp_late(link, "no connection", link->connect_millis, "");
    case AMQP_STATUS_HOSTNAME_RESOLUTION_FAILED:
    case AMQP_STATUS_SOCKET_ERROR:
        return lq_amqp_fail(link, LQ_LOST, "%s",
                            why_unreachable(link->diags->arena,
                                            connection->host,
                                            connection->port));
    case AMQP_STATUS_SSL_ERROR:
    case AMQP_STATUS_SSL_CONNECTION_FAILED:
    case AMQP_STATUS_SSL_PEER_VERIFY_FAILED:
    case AMQP_STATUS_SSL_HOSTNAME_VERIFY_FAILED:
        return lq_amqp_tls_failed(link);
    default:
        return lq_amqp_status(link, result);
    }
}

/* Connects and logs in; the caller cleans up. */
static enum lq_status connect_link(struct lq_link *link)
{
    /* connecting may take no longer than what is left of the whole run */
    const uint64_t left = lq_millis_until(link->deadline);
    const uint64_t given = link->connection.connect_timeout_millis;
    enum lq_status status = LQ_OK;

    link->connect_millis =
        given < left ? given : link->connection.timeout_millis;
    link->connect_deadline = lq_now_millis() + (given < left ? given : left);
    link->greeted = false;
    link->state = amqp_new_connection();
    if (!link->state || !lq_amqp_reader_init(link)) {
        return LQ_NOMEM;
    }
    status = open_socket(link);
    if (status == LQ_OK) {
        status = lq_amqp_log_in(link);
    }
    link->open = status == LQ_OK;
    return status;
}

enum link_purpose { LINK_REQUESTS, LINK_MESSAGES, LINK_GREETING };

static enum lq_status open_link(const struct lq_connection *given,
                                struct lq_diags *diags,
                                enum link_purpose purpose, struct lq_link **out)
{
    struct lq_link *const link = lq_alloc(diags->arena, sizeof(*link));
    struct lq_connection *connection = NULL;
    const char *quote = NULL;
    enum lq_status status = LQ_OK;

    if (!link) {
        return LQ_NOMEM;
    }
    link->broker.run = lq_amqp_run;
    link->diags = diags;
    link->carries = purpose == LINK_MESSAGES;
    link->only_greets = purpose == LINK_GREETING;
    link->connection = *given;
    connection = &link->connection;
    lq_connection_settle(connection);
    link->deadline = lq_connection_deadline(connection);
    for (size_t i = 0; i < LQ_CHANNELS; ++i) {
        link->channels[i].number = (amqp_channel_t)(i + 1);
    }
    lq_diags_hide(
        diags, &(struct lq_login){connection->username, connection->password});
    quote = connection->username ? "'" : "";
    link->name = lq_format(diags->arena, "broker %s (vhost '%s', user %s%s%s)",
                           lq_connection_address(diags->arena, connection),
                           connection->vhost, quote,
                           connection->username ? connection->username
                                                : "of the certificate",
                           quote);

    /* the broker would refuse these in words that help nobody */
    if (!lq_is_vhost(connection->vhost)) {
        return lq_amqp_fail(link, LQ_INVALID,
                            "the virtual host must be at most 255 bytes of "
                            "UTF-8");
    }
    if (connection->username && !connection->password && !link->only_greets) {
        return lq_amqp_fail(link, LQ_INVALID, "the user has no password");
    }
    if (!connection->tls &&
        (connection->tls_cert_file || connection->tls_key_file ||
         connection->tls_ca_file)) {
        return lq_amqp_fail(link, LQ_INVALID,
                            "certificates need an amqps:// URL");
    }
    status = connect_link(link);
    if (status == LQ_OK) {
        *out = link;
    } else {
        lq_amqp_close(&link->broker);
    }
    return status;
}

static bool is_stopped(void *link, size_t answered)
{
    (void)answered;
    return lq_amqp_is_stopped(link);
}

/*
 * A node that is cut off takes clients, but passes no barrier. A load balancer
 * may give the next connection to another.
 */
static enum lq_status open_current(const struct lq_connection *connection,
                                   struct lq_diags *diags,
                                   enum link_purpose purpose,
                                   struct lq_link **out)
{
    const struct lq_diags before = *diags;

    for (unsigned attempt = 1;; ++attempt) {
        const bool is_last = attempt == BARRIER_ATTEMPTS;
        enum lq_status status = open_link(connection, diags, purpose, out);
        struct lq_link *link = NULL;
        unsigned answer_millis = 0;
        unsigned millis = 0;
        uint64_t until = 0;

        if (status != LQ_OK || !connection->barrier) {
            return status;
        }
        link = *out;
        answer_millis = link->connection.answer_timeout_millis;
        millis =
            is_last ? link->connection.connect_timeout_millis : BARRIER_MILLIS;
        until = lq_now_millis() + millis;
        link->connection.answer_timeout_millis = millis;
        status =
            lq_barrier_run(&link->broker, connection->barrier,
                           (struct lq_batch){.tick = is_stopped, .data = link});
        link->connection.answer_timeout_millis = answer_millis;
        if (status != LQ_OK) {
            lq_amqp_close(&link->broker);
        }
        if (status != LQ_LOST || lq_now_millis() < until ||
            lq_amqp_is_stopped(link)) {
            return status;
        }
        lq_diags_rewind(diags, &before);
        if (is_last) {
            return lq_amqp_late(link, "logged in, but no write was answered",
                                millis,
                                ": the node may be cut off from its cluster");
        }
    }
}

enum lq_status lq_amqp_open(const struct lq_connection *connection,
                            struct lq_diags *diags, struct lq_broker **out)
{
    struct lq_link *link = NULL;
    const enum lq_status status =
        open_current(connection, diags, LINK_REQUESTS, &link);

    if (status == LQ_OK) {
        *out = &link->broker;
    }
    return status;
}

enum lq_status lq_amqp_open_carrier(const struct lq_connection *connection,
                                    struct lq_diags *diags,
                                    struct lq_link **out)
{
    return open_current(connection, diags, LINK_MESSAGES, out);
}

/* Waits for the answer to the goodbye, past whatever else is on its way. */
static void say_goodbye(struct lq_link *link)
{
    const uint64_t patience = lq_now_millis() + GOODBYE_MILLIS;
    const uint64_t until =
        patience < link->deadline ? patience : link->deadline;
    amqp_connection_close_t method = {.reply_code = AMQP_REPLY_SUCCESS};
    struct lq_incoming in = {0};
    /* rabbitmq-c would wait without a limit for a peer that reads nothing */
    int result = lq_amqp_await(link, POLLOUT, lq_millis_until(until));

    if (result != AMQP_STATUS_OK || !lq_amqp_is_writable(link)) {
        return;
    }
    result =
        amqp_send_method(link->state, 0, AMQP_CONNECTION_CLOSE_METHOD, &method);
    while (result == AMQP_STATUS_OK &&
           in.method.id != AMQP_CONNECTION_CLOSE_OK_METHOD &&
           lq_millis_until(until) > 0) {
        result = lq_amqp_read(link, until, &in);
    }
}

static void hang_up(struct lq_link *link)
{
    lq_amqp_reader_free(link);
    (void)amqp_destroy_connection(link->state);
    link->state = NULL;
    link->open = false;
}

enum lq_status lq_amqp_ask_cluster_name(const struct lq_connection *connection,
                                        struct lq_diags *diags,
                                        const char **out)
{
    struct lq_link *link = NULL;
    const enum lq_status status =
        open_link(connection, diags, LINK_GREETING, &link);

    if (status == LQ_OK) {
        *out = link->cluster_name;
        hang_up(link);
    }
    return status;
}

void lq_amqp_close(struct lq_broker *broker)
{
    struct lq_link *const link = (struct lq_link *)broker;

    if (!link || !link->state) {
        return;
    }
    if (link->open) {
        say_goodbye(link);
    }
    hang_up(link);
}

enum lq_status lq_amqp_reopen(struct lq_link *link)
{
    const struct timespec pause = {.tv_nsec = REOPEN_MILLIS * 1000000L};
    size_t count = link->channel_count > 1 ? link->channel_count / 2 : 1;
    enum lq_status status = LQ_OK;

    if (link->channel_limit > 0 && link->channel_limit < link->channel_count) {
        count = link->channel_limit;
    }
    hang_up(link);
    (void)nanosleep(&pause, NULL);
    link->tls = NULL;
    link->blocked = false;
    link->short_of_channels = false;
    link->limited = true;
    ++link->reopened;
    for (size_t i = 0; i < LQ_CHANNELS; ++i) {
        link->channels[i].state = LQ_CHANNEL_CLOSED;
    }
    status = connect_link(link);
    if (link->channel_count > count) {
        link->channel_count = count;
    }
    return status;
}
