/* Learns what a virtual host holds from a management API or from a file. */
#ifndef LQ_LIVE_SOURCE_H
#define LQ_LIVE_SOURCE_H

#include "broker/route.h"
#include "lilyq.h"
#include "live/live.h"

/* What to read beyond exchanges, queues and bindings. */
struct lq_live_wants {
    bool policies;  /* operator policies too */
    bool exclusive; /* exclusive queues too, if anything may be bound to one */
    bool lists;     /* never the definitions, which only some users get */
    bool sums;      /* LQ_LIVE_HAS_SUMS, if the user may see them */
    bool figures;   /* messages and consumers of queues; slow on big brokers */
    bool limits;    /* what keeps a queue from being declared: `max_queues`,
                       `permits_transient`, and every exclusive queue */
    size_t expected_queues; /* a hint for speed; 0: unknown */
    /* `limits` only if a queue of this plan is missing; or NULL */
    const struct lq_topology *limits_for;
    /* whether the quorum queues of this plan have leaders; or NULL */
    const struct lq_topology *leaders_of;
};

/*
 * Asks a management API once, in as few requests as possible: for the
 * definitions, or, where this user or this virtual host has none, for each
 * list. Where there are queues that the definitions lack, it asks for the lists
 * of queues and bindings too, as only these have exclusive queues. What the
 * user may not see (operator policies, the version) stays unseen. LQ_OK, or as
 * lq_management_open(), lq_management_get() and lq_management_expect();
 * LQ_REFUSED also for an answer of another shape. `out` lives in the arena of
 * `diags`.
 */
enum lq_status lq_live_ask(const struct lq_management_settings *settings,
                           const struct lq_live_wants *wants,
                           struct lq_diags *diags,
                           struct lq_live *out) LQ_CHECK;

/*
 * Adds figures to what is known already, and any queue that they show and it
 * lacks. As lq_live_ask().
 */
enum lq_status lq_live_count(const struct lq_management_settings *settings,
                             struct lq_diags *diags,
                             struct lq_live *live) LQ_CHECK;

/* A management API to ask, and how long to try. */
struct lq_live_source {
    const struct lq_route *route; /* its times and its check count */
    const struct lq_management_settings *management;
    const struct lq_live_wants *wants;
    const struct lilyq_hooks *hooks;
};

/* Asks as often as lq_persist() tries, then calls lq_check_broker(). The status
 * of that or of lq_live_ask(). */
enum lq_status lq_live_persist(const struct lq_live_source *source,
                               struct lq_diags *diags,
                               struct lq_live *out) LQ_CHECK;

/* The same for lq_live_count(). */
enum lq_status lq_live_persist_counting(const struct lq_live_source *source,
                                        struct lq_diags *diags,
                                        struct lq_live *live) LQ_CHECK;

/*
 * Asks the management API of a connection, which must have one. LQ_OK, or as
 * lq_resolve(), lq_resolve_management() and lq_live_persist().
 */
enum lq_status
lq_live_from_connection(const struct lilyq_connection *connection,
                        const struct lq_live_wants *wants,
                        const struct lilyq_hooks *hooks, struct lq_diags *diags,
                        struct lq_live *out) LQ_CHECK;

/*
 * Reads a definitions file. LQ_OK, LQ_IO, LQ_NOMEM, or LQ_INVALID, also for the
 * export of another virtual host.
 */
enum lq_status
lq_live_from_definitions(const struct lilyq_definitions *definitions,
                         struct lq_diags *diags, struct lq_live *out) LQ_CHECK;

/* The same, but the export of a single virtual host is read whichever it is. */
enum lq_status
lq_live_from_any_export(const struct lilyq_definitions *definitions,
                        struct lq_diags *diags, struct lq_live *out) LQ_CHECK;

#endif
