/* Keeps a migration from cutting waiting messages off their dead-letter route.
 */
#ifndef LQ_MIGRATE_ROUTES_H
#define LQ_MIGRATE_ROUTES_H

#include "migrate/capacity.h"

/*
 * Adds to `flows` the queues whose dead-letter route changes, so that they are
 * counted, and the keys of their messages are read.
 */
void lq_routes_add_backlogs(struct lq_flows *flows);

/* Whether lq_routes_check() knows the key of each message of a queue. */
bool lq_routes_are_read(const struct lq_flows *flows, const char *queue);

/*
 * For the `routes` of a whole run: whether the migration drains queue `old` or
 * keeps its policy, or has read its keys and each keeps its way out.
 */
bool lq_routes_are_kept(const struct lq_flows *flows,
                        const struct lq_graph_change *routes,
                        const struct lq_queue_node *old,
                        const struct lq_queue_node *new);

/*
 * Adds an error for each backlog that would lose its way out, or a warning if
 * the user has agreed to that. It judges `only` that backlog, or for NULL all.
 */
void lq_routes_check(const struct lq_flows *flows,
                     const struct lq_backlog *only, struct lq_diags *diags);

#endif
