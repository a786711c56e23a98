#include "broker/connection.h"

#include "core/base/clock.h"
#include "core/base/shell.h"
#include "core/base/text.h"

#include <openssl/x509_vfy.h>
#include <stddef.h>
#include <string.h>

#define CONNECT_TIMEOUT_MILLIS 10000

const char *lq_password_hint(const struct lq_connection *connection)
{
    const char *const password = connection->password;

    return password && *password &&
                   strchr(" \t\n\v\f\r", password[strlen(password) - 1])
               ? "; the password ends in white space, such as a line break, "
                 "which is sent as part of it"
               : "";
}

const char *lq_vhost_advice(const struct lq_connection *connection,
                            struct lq_arena *arena)
{
    const char *const vhost = lq_shell_quoted(arena, connection->vhost);
    const char *const user =
        connection->username ? connection->username : "USER";
    /* a name that begins with a dash must not be taken for an option */
    const bool dashed = *connection->vhost == '-';

    return lq_format(
        arena,
        "; give '--create-vhost' to sync or apply, or ask an administrator to "
        "create it: rabbitmqctl add_vhost %s%s && rabbitmqctl "
        "set_permissions %s%s %s%s '.*' '.*' '.*'",
        dashed ? "-- " : "", vhost, dashed ? "--vhost=" : "-p ", vhost,
        *user == '-' ? "-- " : "", lq_shell_quoted(arena, user));
}

void lq_connection_settle(struct lq_connection *connection)
{
    const bool certified = connection->tls && connection->tls_cert_file;

    if (!connection->host) {
        connection->host = "localhost";
    }
    if (!connection->vhost) {
        connection->vhost = "/";
    }
    if (!connection->port) {
        connection->port = connection->tls ? 5671 : 5672;
    }
    if (!connection->username && !certified) {
        connection->username = "guest";
        if (!connection->password) {
            connection->password = "guest";
        }
    }
    if (!connection->connect_timeout_millis) {
        connection->connect_timeout_millis = CONNECT_TIMEOUT_MILLIS;
    }
    if (!connection->answer_timeout_millis) {
        connection->answer_timeout_millis = LQ_ANSWER_TIMEOUT_MILLIS;
    }
}

uint64_t lq_connection_deadline(const struct lq_connection *connection)
{
    if (!connection->timeout_millis) {
        return LQ_NEVER;
    }
    return connection->deadline ? connection->deadline
                                : lq_now_millis() + connection->timeout_millis;
}

const char *lq_connection_address(struct lq_arena *arena,
                                  const struct lq_connection *connection)
{
    const char *const host = lq_shown(arena, connection->host);
    const bool bracketed = strchr(connection->host, ':') != NULL;

    return lq_format(arena, "%s%s%s:%u", bracketed ? "[" : "", host,
                     bracketed ? "]" : "", connection->port);
}

const char *lq_tls_client_hint(const struct lq_connection *connection)
{
    return connection->tls_cert_file
               ? " (it may not trust the client certificate)"
               : " (it may want a client certificate)";
}

const char *lq_tls_untrusted(int error, const struct lq_connection *connection,
                             struct lq_arena *arena)
{
    const char *const file = connection->tls_ca_file;

    switch (error) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return lq_format(arena,
                         "the peer's certificate is not for '%s': use a host "
                         "name or address that is in it",
                         connection->host);
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return "the peer's certificate has expired: it has to be renewed there";
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "the peer's certificate is not valid yet: compare its dates "
               "with the clock here";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        return lq_format(
            arena,
            "the peer's certificate is signed by no authority in "
            "%s%s%s%s: give the file of the authority that signed it",
            file ? "'" : "the system's certificates", file ? file : "",
            file ? "'" : "",
            file && connection->tls_ca_adds ? " or the system's certificates"
                                            : "");
    default:
        return lq_format(arena, "the peer's certificate is refused: %s",
                         X509_verify_cert_error_string(error));
    }
}
