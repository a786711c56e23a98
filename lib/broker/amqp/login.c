#include "broker/amqp/link.h"
#include "core/base/clock.h"
#include "core/base/text.h"

#include <string.h>

#define SLICE_MILLIS 50 /* how soon a stop is noticed */

/* Reports that the peer answered the login by closing the connection. */
static enum lq_status turned_away(struct lq_link *link,
                                  const amqp_connection_close_t *close)
{
    amqp_connection_close_ok_t ok = {0};
    const char *const text = lq_printable(
        link->diags->arena, close->reply_text.bytes, close->reply_text.len);

    (void)lq_amqp_send(link, 0, AMQP_CONNECTION_CLOSE_OK_METHOD, &ok);
    if (close->reply_code == AMQP_ACCESS_REFUSED) {
        (void)lq_amqp_fail(link, LQ_REFUSED,
                           "the broker does not know this user and password: "
                           "%s (403)%s",
                           text, lq_password_hint(&link->connection));
        lq_diags_classify(link->diags, LILYQ_PROBLEM_LOGIN_DENIED, NULL);
        return LQ_REFUSED;
    }
    if (close->reply_code == AMQP_NOT_ALLOWED && strstr(text, " limit (")) {
        return lq_amqp_fail(link, LQ_LOST,
                            "the broker takes no more connections: %s (530)",
                            text);
    }
    if (close->reply_code == AMQP_NOT_ALLOWED && strstr(text, "not found")) {
        return lq_amqp_fail(
            link, LQ_REFUSED, "there is no such virtual host: %s (530)%s", text,
            lq_vhost_advice(&link->connection, link->diags->arena));
    }
    if (close->reply_code == AMQP_NOT_ALLOWED) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "this user may not use the virtual host: %s (530)",
                            text);
    }
    return lq_amqp_closed(link, close);
}

/* Reports what a status of rabbitmq-c means for a login, if it is a failure. */
static enum lq_status login_status(struct lq_link *link, int status)
{
    static const char wants_tls[] = " (a TLS port wants amqps://)";
    const char *guess = NULL;

    switch (status) {
    case AMQP_STATUS_TIMEOUT:
        return lq_amqp_late(link,
                            link->greeted ? "connected, but not logged in"
                                          : "connected, but no AMQP answer",
                            link->connect_millis, "");
    case AMQP_STATUS_SSL_ERROR: /* TLS 1.3 refuses a client only now */
        return lq_amqp_fail(link, LQ_LOST,
                            "the peer broke off TLS before the login was "
                            "done%s",
                            lq_tls_client_hint(&link->connection));
    case AMQP_STATUS_CONNECTION_CLOSED:
    case AMQP_STATUS_SOCKET_ERROR:
        return lq_amqp_fail(
            link, LQ_LOST, "the peer hung up before the login was done%s",
            link->connection.tls || link->greeted ? "" : wants_tls);
    case AMQP_STATUS_WRONG_METHOD:
        return lq_amqp_fail(link, LQ_REFUSED, "%s", lq_amqp_words(status));
    case AMQP_STATUS_BAD_AMQP_DATA:
        guess = lq_wire_guess(lq_amqp_input(link));
        return lq_amqp_fail(
            link, LQ_REFUSED, "the peer does not speak AMQP 0-9-1%s%s%s",
            guess ? ", but " : "", guess ? guess : "",
            lq_str_equal_or_null(guess, "TLS") ? wants_tls : "");
    default:
        return lq_amqp_status(link, status);
    }
}

/* Awaits one method of channel 0. */
static enum lq_status expect(struct lq_link *link, amqp_method_number_t id,
                             struct lq_incoming *out)
{
    struct lq_broker *const broker = &link->broker;
    const uint64_t began = lq_now_millis();
    const uint64_t limit = link->connect_deadline;
    int result = AMQP_STATUS_TIMEOUT;
    uint64_t took = 0;

    while (result == AMQP_STATUS_TIMEOUT && lq_millis_until(limit) > 0 &&
           !lq_amqp_is_stopped(link)) {
        const uint64_t slice = lq_now_millis() + SLICE_MILLIS;

        result = lq_amqp_read(link, slice < limit ? slice : limit, out);
    }
    took = lq_now_millis() - began;
    if (id == AMQP_CONNECTION_START_METHOD ||
        took < broker->round_trip_millis) {
        broker->round_trip_millis = took;
    }
    if (result == AMQP_STATUS_TIMEOUT && lq_amqp_is_stopped(link)) {
        return lq_amqp_fail(link, LQ_LOST, "stopped before the login was done");
    }
    if (result != AMQP_STATUS_OK) {
        return login_status(link, result);
    }
    if (out->method.id == AMQP_CONNECTION_CLOSE_METHOD) {
        return turned_away(link, out->method.decoded);
    }
    return out->method.id == id ? LQ_OK
                                : login_status(link, AMQP_STATUS_WRONG_METHOD);
}

static enum lq_status tell(struct lq_link *link, amqp_method_number_t id,
                           void *method)
{
    return login_status(link, lq_amqp_send(link, 0, id, method));
}

static const char *mechanism_of(const struct lq_connection *connection)
{
    return connection->username ? "PLAIN" : "EXTERNAL";
}

/* What the broker says about itself, printable; "" when it does not. */
static const char *property(const struct lq_link *link,
                            const struct lq_greeting *greeting, const char *key)
{
    struct lq_bytes text = {0};

    return lq_table_text(greeting->properties, key, &text)
               ? lq_diags_keep(link->diags,
                               lq_diags_shown(link->diags,
                                              (const char *)text.at,
                                              text.length))
               : "";
}

static enum lq_status greet(struct lq_link *link)
{
    static const uint8_t header[] = {'A', 'M', 'Q', 'P', 0, 0, 9, 1};
    const char *const mechanism = mechanism_of(&link->connection);

    struct lq_incoming in = {0};
    struct lq_greeting greeting;
    struct lq_bytes name = lq_bytes_of("");
    uint8_t *const room = lq_output_reserve(&link->output, sizeof(header));
    enum lq_status status = LQ_NOMEM;

    if (room) {
        memcpy(room, header, sizeof(header));
        link->output.end += sizeof(header);
        status = expect(link, AMQP_CONNECTION_START_METHOD, &in);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (!lq_greeting_read(in.frame.arguments, &greeting)) {
        return login_status(link, AMQP_STATUS_BAD_AMQP_DATA);
    }
    if (greeting.major != 0 || greeting.minor != 9) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "the peer does not speak AMQP 0-9-1, but %u-%u",
                            greeting.major, greeting.minor);
    }
    if (!lq_greeting_offers(&greeting, mechanism)) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "the broker does not offer %s logins", mechanism);
    }
    link->greeted = true;
    link->product = property(link, &greeting, "product");
    link->version = property(link, &greeting, "version");
    (void)lq_table_text(greeting.properties, "cluster_name", &name);
    link->cluster_name =
        lq_strndup(link->diags->lasting, (const char *)name.at, name.length);
    lq_amqp_recognise(link, property(link, &greeting, "platform"));
    return LQ_OK;
}

static amqp_table_entry_t truth(const char *key)
{
    return (amqp_table_entry_t){
        .key = amqp_cstring_bytes(key),
        .value = {.kind = AMQP_FIELD_KIND_BOOLEAN, .value.boolean = 1}};
}

/* Sends the login, and the name that operators see in the broker's lists. */
static enum lq_status introduce(struct lq_link *link)
{
    amqp_table_entry_t able[] = {truth("authentication_failure_close"),
                                 truth("connection.blocked"),
                                 truth("consumer_cancel_notify")};
    const int able_count = link->carries ? 3 : 2;
    amqp_table_entry_t entries[] = {
        lq_amqp_text_entry("product", "lilyq"),
        lq_amqp_text_entry("connection_name", "lilyq"),
        {.key = amqp_cstring_bytes("capabilities"),
         .value = {.kind = AMQP_FIELD_KIND_TABLE,
                   .value.table = {.num_entries = able_count,
                                   .entries = able}}},
    };
    amqp_connection_start_ok_t method = {
        .client_properties = {.num_entries = 3, .entries = entries},
        .mechanism = amqp_cstring_bytes(mechanism_of(&link->connection)),
        .locale = amqp_cstring_bytes("en_US"),
    };

    /* NUL, user, NUL, password; empty when the certificate names the user */
    if (link->connection.username) {
        const size_t user = strlen(link->connection.username);
        const size_t password = strlen(link->connection.password);
        char *const text = lq_alloc(link->diags->arena, user + password + 2);

        if (!text) {
            return LQ_NOMEM;
        }
        memcpy(text + 1, link->connection.username, user);
        memcpy(text + user + 2, link->connection.password, password);
        method.response =
            (amqp_bytes_t){.len = user + password + 2, .bytes = text};
    }
    return tell(link, AMQP_CONNECTION_START_OK_METHOD, &method);
}

/* The lesser of two limits; 0 means that the peer sets none. */
static unsigned lesser(unsigned theirs, unsigned ours)
{
    return theirs > 0 && theirs < ours ? theirs : ours;
}

static enum lq_status tune(struct lq_link *link)
{

    struct lq_incoming in = {0};
    amqp_connection_tune_ok_t answer = {0};
    const unsigned seconds = link->connection.heartbeat_seconds;
    const enum lq_status status =
        expect(link, AMQP_CONNECTION_TUNE_METHOD, &in);
    const amqp_connection_tune_t *const offer = in.method.decoded;

    if (status != LQ_OK || !offer) {
        return status;
    }
    if (offer->frame_max > 0 && offer->frame_max < LQ_FRAME_MIN) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "the peer allows frames of at most %u bytes, but "
                            "AMQP needs at least %d",
                            (unsigned)offer->frame_max, LQ_FRAME_MIN);
    }
    answer.channel_max = (uint16_t)lesser(offer->channel_max, LQ_CHANNELS);
    answer.frame_max =
        lesser(offer->frame_max,
               link->carries ? LQ_MESSAGE_FRAME_MAX : LQ_AMQP_FRAME_MAX);
    /* only links that carry messages are read while they are idle */
    if (link->carries) {
        answer.heartbeat = (uint16_t)lesser(
            offer->heartbeat, seconds < UINT16_MAX ? seconds : UINT16_MAX);
    }
    link->heartbeat_millis = answer.heartbeat * 1000ULL;
    link->channel_count = answer.channel_max;
    link->frame_max = answer.frame_max;
    return tell(link, AMQP_CONNECTION_TUNE_OK_METHOD, &answer);
}

enum lq_status lq_amqp_log_in(struct lq_link *link)
{
    amqp_connection_open_t method = {
        .virtual_host = amqp_cstring_bytes(link->connection.vhost)};
    struct lq_incoming in;
    enum lq_status status = greet(link);

    if (link->only_greets) {
        return status;
    }
    if (status == LQ_OK) {
        status = introduce(link);
    }
    if (status == LQ_OK) {
        status = tune(link);
    }
    if (status == LQ_OK) {
        status = tell(link, AMQP_CONNECTION_OPEN_METHOD, &method);
    }
    return status == LQ_OK ? expect(link, AMQP_CONNECTION_OPEN_OK_METHOD, &in)
                           : status;
}
