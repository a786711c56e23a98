/*
 * The ways to a broker that the settings of a connection name, and the search
 * for one that leads there.
 */
#ifndef LQ_BROKER_ROUTE_H
#define LQ_BROKER_ROUTE_H

#include "broker/amqp/amqp.h"
#include "broker/http/management.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The ways to a broker, such as the nodes of a cluster. */
struct lq_route {
    struct lq_connection *ways; /* tried in this order; at least one */
    size_t count;
    unsigned wait_millis; /* how long to try again when none leads there */
    uint64_t begun;       /* when the run began: lq_now_millis() */
    uint64_t wait_from;   /* wait_millis count from this long after `begun` */
    /* lq_route_open() refuses a broker that is not this API's; may be NULL */
    struct lq_management *management;
    enum lilyq_broker_check check; /* for lq_check_broker() */
    bool check_writes;
    bool lacks_vhost; /* which the run creates: no login can succeed yet */
    bool is_default; /* no URL names the broker */
};

/*
 * Read the URLs of a broker (NULL: the default), or the URL of a management
 * API. Messages name `source` as the file, unless it is NULL. LQ_OK, LQ_INVALID
 * or LQ_NOMEM. The result lives in the arena of `diags`.
 */
enum lq_status lq_read_broker_url(const char *url, const char *source,
                                  struct lq_diags *diags,
                                  const struct lilyq_url **out) LQ_CHECK;
enum lq_status lq_read_management_url(const char *url, const char *source,
                                      struct lq_diags *diags,
                                      const struct lilyq_url **out) LQ_CHECK;

/*
 * Reads the URL of an HTTP proxy in the same way, and replaces `*management`
 * with a copy whose requests go through that proxy.
 */
enum lq_status lq_read_proxy_url(const char *url, const char *source,
                                 struct lq_diags *diags,
                                 const struct lilyq_url **management) LQ_CHECK;

/* See lilyq_set_broker_check(). */
enum lq_status
lq_set_broker_check(enum lilyq_broker_check check, bool writes,
                    struct lq_diags *diags,
                    const struct lilyq_url **management) LQ_CHECK;

/* See lilyq_keep_system_authorities(). */
enum lq_status
lq_keep_system_authorities(struct lq_diags *diags,
                           const struct lilyq_url **url) LQ_CHECK;

/* Whether the connection has a management API. */
bool lq_has_management(const struct lilyq_connection *connection);

/*
 * The ways that a connection names, with URLs read and defaults filled in; no
 * user name means the client certificate's. With LQ_INVALID, `diags` say what
 * is wrong; their arena holds the strings. LQ_NOMEM.
 */
enum lq_status lq_resolve(const struct lilyq_connection *connection,
                          struct lq_diags *diags,
                          struct lq_route *out) LQ_CHECK;

/*
 * The settings of the management API of a connection that has one. What its URL
 * leaves open is taken from the route's first way.
 */
enum lq_status
lq_resolve_management(const struct lilyq_connection *connection,
                      const struct lq_route *route, struct lq_diags *diags,
                      struct lq_management_settings *out) LQ_CHECK;

/* "http://host:15672", printable: the URL that answered last, or the first. */
const char *
lq_management_address(struct lq_arena *arena,
                      const struct lq_management_settings *management);

/* The same for all its URLs, with commas between them. */
const char *
lq_management_addresses(struct lq_arena *arena,
                        const struct lq_management_settings *management);

/* When a run with a timeout must be over: lq_now_millis(). */
uint64_t lq_route_deadline(const struct lq_route *route);

/* False after its timeout, when an attempt would only hide an earlier error. */
bool lq_route_has_time(const struct lq_route *route);

/* What is left of `wait_millis` since the run began; 0 after its timeout. */
unsigned lq_route_wait_left(const struct lq_route *route);

/*
 * Calls `attempt` until it returns anything but LQ_LOST, the route's waiting
 * time is over or the hooks say stop, with pauses in between. Notices say what
 * it waits for. Returns the status of the last attempt, whose errors alone stay
 * in `diags`.
 */
enum lq_status lq_persist(const struct lq_route *route,
                          const struct lilyq_hooks *hooks,
                          struct lq_diags *diags,
                          enum lq_status (*attempt)(void *data),
                          void *data) LQ_CHECK;

/*
 * Opens a connection by the first way that leads to a broker. A broker that
 * refuses ends the search, since the others would refuse too. If no way leads
 * to one, all are tried again for `wait_millis`, and only the last round's
 * errors stay in `diags`; errors of earlier ways become warnings once a
 * connection is open. The hooks' stop ends the waiting with LQ_LOST. Returns
 * the status of lq_amqp_open(); with LQ_OK, `*used` is the way that `*out` is
 * connected by.
 */
enum lq_status lq_route_open(const struct lq_route *route,
                             const struct lilyq_hooks *hooks,
                             struct lq_diags *diags,
                             const struct lq_connection **used,
                             struct lq_broker **out) LQ_CHECK;

/* Diags, and a copy from before the errors in question. */
struct lq_said {
    struct lq_diags *diags;
    struct lq_diags before;
};

/*
 * Opens a connection by one of the ways behind `*used`, whose connection was
 * lost, as lq_route_open() does, but without waiting. LQ_LOST also when there
 * is no such way, no time left, or a stop. With LQ_OK, all errors since
 * `said->before` become warnings.
 */
enum lq_status lq_route_go_on(const struct lq_route *route,
                              const struct lilyq_hooks *hooks,
                              const struct lq_said *said,
                              const struct lq_connection **used,
                              struct lq_broker **out) LQ_CHECK;

/*
 * A broker that connects when it is first needed. If a connection is lost
 * before anything is written, it goes on by another way of the route.
 */
struct lq_lazy {
    struct lq_broker broker; /* first */
    const struct lq_route *route;
    const struct lilyq_hooks *hooks;
    struct lq_diags *diags;
    const struct lq_connection *used; /* NULL until connected */
    struct lq_broker *inner;
    bool wrote; /* a batch that writes was sent */
};

void lq_lazy_init(struct lq_lazy *lazy, const struct lq_route *route,
                  const struct lilyq_hooks *hooks, struct lq_diags *diags);

/* Connects, unless it is connected: the status of lq_route_open(). */
enum lq_status lq_lazy_connect(struct lq_lazy *lazy) LQ_CHECK;

/* Disconnects, if it is connected. */
void lq_lazy_close(struct lq_lazy *lazy);

#endif
