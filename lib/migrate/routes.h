/* Keeps a migration from cutting waiting messages off their dead-letter route.
 */
#ifndef LQ_MIGRATE_ROUTES_H
#define LQ_MIGRATE_ROUTES_H

#include "migrate/capacity.h"

/* The messages that may have to leave a queue as dead letters. */
struct lq_waiting {
    uint64_t messages;
    struct lq_array keys; /* struct lq_routing_key */
};

/*
 * Adds to `flows` the queues whose dead-letter route changes, so that they are
 * counted, and the keys of their messages are read.
 */
void lq_routes_add_backlogs(struct lq_flows *flows);

/* Whether the key of each message of a backlog was read. It may be NULL. */
bool lq_has_all_keys(const struct lq_backlog *backlog);

/*
 * The messages that a queue keeps during the migration, and those that a delay
 * queue holds for it. Where not all keys were read, its bindings stand for
 * them.
 */
struct lq_waiting lq_waiting_in(const struct lq_flows *flows,
                                const struct lq_backlog *backlog);

/*
 * Adds an error if messages that wait in queue `old` lose their way out, or a
 * warning if they are no more than `agreed`; `diags` may be NULL. Returns how
 * many may lose it.
 */
uint64_t lq_waiting_check(const struct lq_graph_change *routes,
                          const struct lq_queue_node *old,
                          const struct lq_queue_node *new,
                          const struct lq_waiting *waiting, uint64_t agreed,
                          struct lq_diags *diags);

/* The same for a backlog and the routes that the migration alone leaves. */
uint64_t lq_routes_check(const struct lq_flows *flows,
                         const struct lq_backlog *backlog,
                         struct lq_diags *diags);

#endif
