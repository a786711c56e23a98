#ifndef LQ_BROKER_AMQP_AMQP_H
#define LQ_BROKER_AMQP_AMQP_H

#include "broker/broker.h"
#include "broker/connection.h"
#include "core/base/diag.h"

/*
 * Connects and logs in. Errors name host, port, vhost and user. LQ_OK;
 * LQ_LOST (not reached, timed out, hung up: trying again may help);
 * LQ_REFUSED (credentials, vhost, certificate, or no AMQP 0-9-1 peer: trying
 * again will not help); LQ_INVALID (settings) or LQ_NOMEM. The timeout of the
 * whole run starts here. The connection's strings must outlive it: a broker
 * that allows fewer channels is connected to again. The broker lives in the
 * arena of `diags`, which also take later errors; the caller closes it with
 * lq_amqp_close().
 */
enum lq_status lq_amqp_open(const struct lq_connection *connection,
                            struct lq_diags *diags,
                            struct lq_broker **out) LQ_CHECK;

/* The same up to the greeting, without a login; `*out` is its cluster_name. */
enum lq_status lq_amqp_ask_cluster_name(const struct lq_connection *connection,
                                        struct lq_diags *diags,
                                        const char **out) LQ_CHECK;

/* The other end of a connection. The strings are printable. */
struct lq_amqp_server {
    const char *address;         /* "host:5672" */
    const char *connection_name; /* as RabbitMQ lists it without a proxy */
    const char *version;
    const char *cluster_name; /* as it was sent, not printable; "": none */
    bool is_rabbitmq;         /* it says so itself */
};

/* Describes an open broker of lq_amqp_open(). */
struct lq_amqp_server lq_amqp_server(const struct lq_broker *broker);

/*
 * Sends a heartbeat on each link of a list that has been silent for a while:
 * see `links` of struct lq_connection. Does not wait. NULL is fine.
 */
void lq_amqp_keep_alive(struct lq_link *const *links);

/* Whether a TLS library such as "OpenSSL/3.0.17", or NULL, is ours. */
bool lq_tls_is_ours(const char *library);

/*
 * Makes an SSL_CTX of that library trust the system's authorities, or those of
 * SSL_CERT_FILE and SSL_CERT_DIR. False when out of memory.
 */
bool lq_tls_trust_system(void *context);

/* Says goodbye if the peer still listens, and hangs up. NULL is fine. */
void lq_amqp_close(struct lq_broker *broker);

#endif
