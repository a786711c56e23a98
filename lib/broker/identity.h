/*
 * Whether AMQP and a management API lead to the same broker. Two brokers can
 * have the same cluster name and topology, and proxies hide addresses, so the
 * only evidence is something that this run has just made over AMQP: its
 * connection or its lock. Neither check writes or depends on statistics.
 */
#ifndef LQ_BROKER_IDENTITY_H
#define LQ_BROKER_IDENTITY_H

#include "broker/broker.h"
#include "broker/http/management.h"
#include "core/base/map.h"
#include "core/json/value.h"

/* The check of an AMQP connection. All members are private. */
struct lq_identity_check {
    const struct lq_connection *connection;
    struct lq_diags ignored;          /* an API need not list connections */
    struct lq_management *management; /* NULL: it does not */
    const char *path;                 /* of the list */
    bool needs_old_broker; /* that list is fresh on RabbitMQ 3.10 only */
    struct lq_map earlier; /* names of the user's other connections */
    struct lq_map arrived; /* names of those that are new since */
};

/*
 * Notes the connections of `connection`'s user. Call it before connecting.
 * Without `management`, which is borrowed, nothing is checked.
 */
void lq_identity_begin(struct lq_identity_check *check,
                       struct lq_management *management,
                       const struct lq_connection *connection,
                       struct lq_arena *arena);

/*
 * LQ_REFUSED, with an error, if the API lists no new connection of the user.
 * Otherwise LQ_OK or LQ_NOMEM; `broker->identified` is set only if the API
 * lists this very connection.
 */
enum lq_status lq_identity_verify(struct lq_identity_check *check,
                                  struct lq_broker *broker,
                                  struct lq_diags *diags) LQ_CHECK;

/*
 * Call it after closing the verified connection. Whether one that had appeared
 * with it is gone too, which is all that shows behind a TCP proxy.
 */
bool lq_identity_saw_close(struct lq_identity_check *check);

/*
 * Whether two cluster names are the defaults of nodes of one cluster, which are
 * the keys of `nodes` (may be NULL). Until a cluster is given a name, each node
 * reports its own, with the machine's name as the host.
 */
bool lq_are_names_of_nodes(const char *one, const char *other, json_t *nodes);

/* A lock that lq_consumer_lock() has granted. */
struct lq_held_lock {
    const char *vhost;
    const char *queue;
    const char *holder;
};

/*
 * Looks for the lock in the API, which shows it to any user and through any
 * proxy. Sets `broker->identified`, or fails with an error: LQ_REFUSED if the
 * lock is not there, or the status of the request.
 */
enum lq_status lq_identity_verify_lock(struct lq_management *management,
                                       const struct lq_held_lock *lock,
                                       struct lq_broker *broker,
                                       struct lq_diags *diags) LQ_CHECK;

#endif
