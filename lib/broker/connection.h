#ifndef LQ_BROKER_CONNECTION_H
#define LQ_BROKER_CONNECTION_H

#include "core/base/diag.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* RabbitMQ 4.3 gives up on a queue whose node is down after 60 s. */
#define LQ_ANSWER_TIMEOUT_MILLIS 90000

struct lq_binding;
struct lq_link;

/* How to reach a broker. Strings are borrowed; NULL means the default. */
struct lq_connection {
    const char *host;  /* a name or address; NULL: localhost */
    unsigned port;     /* 0: 5672, with TLS 5671 */
    const char *vhost; /* NULL: "/" */
    /*
     * NULL: "guest" with its password, or the client certificate's identity
     * (SASL EXTERNAL) when there is a certificate.
     */
    const char *username;
    const char *password; /* never shown, logged or reported */
    bool external_login;  /* the URL allows SASL EXTERNAL only */
    bool tls;
    bool insecure;           /* neither peer nor host name is verified */
    bool tls_ca_adds;        /* the system's count beside tls_ca_file */
    const char *tls_ca_file; /* NULL: the system's certificates */
    const char *tls_cert_file;
    const char *tls_key_file;        /* NULL: in tls_cert_file too */
    /* The bytes of these three files; NULL unless the file is a stream. */
    const struct lq_kept_input *tls_ca;
    const struct lq_kept_input *tls_cert;
    const struct lq_kept_input *tls_key;
    unsigned connect_timeout_millis; /* TCP, TLS and login; 0: 10 s */
    unsigned timeout_millis;         /* the whole run; 0: no limit */
    unsigned answer_timeout_millis;  /* until a request is answered; 0: 90 s */
    uint64_t deadline; /* the end of timeout_millis: lq_now_millis(); 0: it is
                          counted from when the connection is opened */
    /*
     * For links that carry messages: how often each side says that it is still
     * there, in seconds; 0: never. A peer that is silent for twice as long
     * counts as lost.
     */
    unsigned heartbeat_seconds;
    /*
     * The list of the run's AMQP connections, which all copies share. Whatever
     * waits for one of them, or for the management API, keeps them all from
     * being idle. May be NULL.
     */
    struct lq_link **links;
    /*
     * Asked several times a second during every wait: true gives up a login. A
     * consumer and a publisher say what else it does. May be NULL.
     */
    bool (*stop)(void *data);
    void *stop_data;
    /*
     * With one, a connection is open only once its node knows all that the
     * cluster does: see amqp/barrier.h. May be NULL.
     */
    const struct lq_binding *barrier;
};

/*
 * "; to create it: rabbitmqctl ...", which also gives the user of a settled
 * connection all permissions in its virtual host.
 */
const char *lq_vhost_advice(const struct lq_connection *connection,
                            struct lq_arena *arena);

/* What to add when a login is refused: a likely fault of the password, or "".
 */
const char *lq_password_hint(const struct lq_connection *connection);

/* Fills in the default of everything that is not set. */
void lq_connection_settle(struct lq_connection *connection);

/* When a run that connects now must be over: lq_now_millis() or LQ_NEVER. */
uint64_t lq_connection_deadline(const struct lq_connection *connection);

/*
 * "host:5672" or "[::1]:5672", printable, of a connection whose host and port
 * are set.
 */
const char *lq_connection_address(struct lq_arena *arena,
                                  const struct lq_connection *connection);

/* " (it may ...)": why a peer would end TLS right after the handshake. */
const char *lq_tls_client_hint(const struct lq_connection *connection);

/*
 * Why a peer's certificate is refused, to follow the peer's name. `error` is
 * OpenSSL's X509_V_ERR_*.
 */
const char *lq_tls_untrusted(int error, const struct lq_connection *connection,
                             struct lq_arena *arena);

#endif
