/* The nodes of a cluster, and which members of replicated queues are online. */
#ifndef LQ_LIVE_CLUSTER_H
#define LQ_LIVE_CLUSTER_H

#include "broker/http/management.h"
#include "live/live.h"

/* The members of a new quorum queue, unless the broker is set up otherwise. */
#define LQ_DEFAULT_MEMBERS 3

/* The replicas of a quorum queue, or a classic queue and its mirrors. */
struct lq_members {
    size_t count;        /* less than 2: not replicated, or missing */
    const char *offline; /* the node of one that does not run, or NULL */
};

/* Names of nodes are printable. */
struct lq_cluster {
    size_t nodes;         /* 0: unknown; the user lacks the monitoring tag */
    size_t running;       /* of those, and not in maintenance mode */
    const char *down;     /* one that is not, or NULL */
    struct lq_map queues; /* struct lq_members by name */
};

/* What to read. */
struct lq_cluster_query {
    const char *vhost; /* NULL: only the nodes */
    const char *queue; /* NULL: all */
    /* Takes a member for online if its node runs, and asks no queue. */
    bool by_node;
};

/*
 * Reads into the arena of `diags`; a single node takes one request. Returns as
 * lq_management_expect().
 */
enum lq_status lq_cluster_read(struct lq_management *management,
                               const struct lq_cluster_query *query,
                               struct lq_diags *diags,
                               struct lq_cluster *out) LQ_CHECK;

/* Looks a queue up. */
struct lq_members lq_cluster_members(const struct lq_cluster *cluster,
                                     const char *queue);

/* A node that is down and would be a member of a new quorum queue, or NULL. */
const char *lq_cluster_lacks(const struct lq_cluster *cluster);

#endif
