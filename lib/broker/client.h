/* The broker of a run: resolved and checked once, and passed down. */
#ifndef LQ_BROKER_CLIENT_H
#define LQ_BROKER_CLIENT_H

#include "broker/route.h"

/* It lives in the arena of `diags`, and can be read after it is closed. */
struct lq_client {
    struct lq_route route;           /* the AMQP URLs, and the run's time */
    const struct lilyq_hooks *hooks; /* never NULL */
    struct lq_diags *diags;
    const char *vhost;   /* that AMQP and the management API are asked about */
    struct lq_lazy amqp; /* for declarations; connects at its first use */
    /* Zeroed if no management URL was read. */
    struct lq_management_settings api;
    struct lq_management *management; /* NULL: the run does without the API */
    bool checked;                     /* lq_check_broker() has passed */
    bool is_preview;                  /* see lq_client_preview() */
    /* The user lets checks read queues that an application may consume. */
    bool reads_messages;
    /* A plan is made as if no queue had consumers, and only streams messages.
     */
    bool assumes_idle;
    /* The lock of another run that has refused this one last. */
    struct {
        const char *vhost;
        const char *name; /* NULL: none has */
    } busy_lock;
    /* Of broker/redelivered.c; a reopened client shares it. */
    struct lq_array *redelivered;
    /* Of read/cluster.c: the management URL that last saw all nodes run. */
    size_t whole_node;
    uint64_t whole_until;  /* lq_now_millis() until which that is trusted */
    struct lq_array nodes; /* const char *: those that it last saw run */
};

/*
 * Reads the URLs of a connection, the management URL only `with_api`, and fills
 * in its defaults. The run's timeout starts here. The client does without the
 * management API. `hooks` may be NULL. LQ_OK; or LQ_INVALID or LQ_NOMEM, and
 * then `*out` is NULL.
 */
enum lq_status lq_client_resolve(const struct lilyq_connection *connection,
                                 const struct lilyq_hooks *hooks, bool with_api,
                                 struct lq_diags *diags,
                                 struct lq_client **out) LQ_CHECK;

/*
 * The same with the management API, if the connection has one; then also as
 * lq_management_open(). Sends nothing yet. Close `*out` whatever the result.
 */
enum lq_status lq_client_open(const struct lilyq_connection *connection,
                              const struct lilyq_hooks *hooks,
                              struct lq_diags *diags,
                              struct lq_client **out) LQ_CHECK;

/*
 * Opens a second client of the same broker, whose timeout starts anew, for work
 * that must go on after the first has failed. As lq_client_open().
 */
enum lq_status lq_client_reopen(const struct lq_client *client,
                                const struct lilyq_hooks *hooks, bool with_api,
                                struct lq_client **out) LQ_CHECK;

/*
 * Turns to another virtual host, whose name is borrowed. Disconnects AMQP, and
 * gives the next connection the full time to wait for the broker.
 */
void lq_client_set_vhost(struct lq_client *client, const char *vhost);

/*
 * From now on, a client with a management API plans for another user, who will
 * deploy: its sessions do not connect over AMQP, and no tag is missed.
 */
void lq_client_preview(struct lq_client *client);

/* Whether the `stop` hook asks to end the run. */
bool lq_client_is_stopped(const struct lq_client *client);

/* "http://host:15672", printable: the management URL that answered last. */
const char *lq_client_api_address(const struct lq_client *client);

/* Ends its connections. NULL and a closed client are allowed. */
void lq_client_close(struct lq_client *client);

#endif
