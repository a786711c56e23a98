#include "broker/amqp/amqp.h"
#include "broker/amqp/barrier.h"
#include "broker/amqp/link.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/model/vhost_name.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#define GOODBYE_MILLIS 2000
#define REOPEN_MILLIS 200 /* until a broker has forgotten what was closed */
#define BARRIER_ATTEMPTS 3
#define BARRIER_MILLIS 5000 /* of each attempt but the last */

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
    if (!lq_amqp_reader_init(link)) {
        return LQ_NOMEM;
    }
    link->next = *link->connection.links;
    *link->connection.links = link;
    status = link->connection.tls ? lq_amqp_tls_open(link) : LQ_OK;
    if (status == LQ_OK) {
        status = lq_amqp_open_socket(link);
    }
    if (status == LQ_OK && link->tls) {
        status = lq_amqp_tls_connect(link);
    }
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
    struct lq_link *const link = lq_alloc(diags->lasting, sizeof(*link));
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
    if (!connection->links) {
        connection->links = &link->alone;
    }
    link->fd = -1;
    link->deadline = lq_connection_deadline(connection);
    for (size_t i = 0; i < LQ_CHANNELS; ++i) {
        link->channels[i].number = (amqp_channel_t)(i + 1);
    }
    lq_diags_hide(
        diags, &(struct lq_login){connection->username, connection->password});
    quote = connection->username ? "'" : "";
    link->name = lq_format(diags->lasting,
                           "broker %s (vhost '%s', user %s%s%s)",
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
    const uint64_t until =
        lq_min(lq_now_millis() + GOODBYE_MILLIS, link->deadline);
    amqp_connection_close_t method = {.reply_code = AMQP_REPLY_SUCCESS};
    struct lq_incoming in = {0};
    int result = AMQP_STATUS_OK;

    link->open = false; /* no heartbeat follows the goodbye */
    if (lq_amqp_flush(link) && link->carries) {
        return; /* the peer is blocked, and would not read it */
    }
    result = lq_amqp_send(link, 0, AMQP_CONNECTION_CLOSE_METHOD, &method);
    while (result == AMQP_STATUS_OK &&
           in.method.id != AMQP_CONNECTION_CLOSE_OK_METHOD &&
           lq_millis_until(until) > 0) {
        result = lq_amqp_read(link, until, &in);
    }
}

static void hang_up(struct lq_link *link)
{
    struct lq_link **at = link->connection.links;

    while (*at != link) {
        at = &(*at)->next;
    }
    *at = link->next;
    lq_amqp_reader_free(link);
    lq_amqp_tls_close(link);
    if (link->fd >= 0) {
        (void)close(link->fd);
    }
    free(link->output.bytes);
    link->output = (struct lq_output){.bytes = NULL};
    link->fd = -1;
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

    if (!link || !link->input) {
        return;
    }
    if (link->open) {
        say_goodbye(link);
    }
    hang_up(link);
}

enum lq_status lq_amqp_reopen(struct lq_link *link)
{
    size_t count = link->channel_count > 1 ? link->channel_count / 2 : 1;
    enum lq_status status = LQ_OK;

    if (link->channel_limit > 0 && link->channel_limit < link->channel_count) {
        count = link->channel_limit;
    }
    hang_up(link);
    lq_sleep(REOPEN_MILLIS);
    link->blocked = false;
    link->overloaded = false;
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
