/*
 * Whether a cluster is whole, as the node that answers sees it.
 *
 * A node that is cut off goes on serving: with Khepri from its last copy of the
 * metadata, and with Mnesia from a copy that it changes alone. Mnesia stays
 * split after the network is back, and a restart discards that copy, with the
 * queues that only it has.
 */
#ifndef LQ_LIVE_PARTITION_H
#define LQ_LIVE_PARTITION_H

#include "broker/http/management.h"

enum lq_cluster_state {
    LQ_CLUSTER_UNKNOWN,    /* no sign of a partition, and no list of nodes */
    LQ_CLUSTER_SINGLE,     /* the broker has one node */
    LQ_CLUSTER_WHOLE,      /* all nodes share their metadata */
    LQ_CLUSTER_INCOMPLETE, /* some do not, but no more than half */
    LQ_CLUSTER_MINORITY    /* the node that answers is on the smaller side */
};

/* What a management API has said. NULL: not asked, or not for this user. */
struct lq_partition_evidence {
    const json_t *nodes;  /* /api/nodes, with `name` and `running` */
    json_t *reachable;    /* the `cluster_state` of a virtual host */
    const json_t *queues; /* /api/queues, with `node` and `members` */
    const char *health;   /* why the node's health check fails */
    bool single;          /* the node says that it is in no cluster */
    bool clustered;       /* it says that it is in one */
};

struct lq_partition {
    enum lq_cluster_state state;
    /* Printable, such as "node 'a'" or "nodes 'a' and 'b'"; NULL: none known.
     */
    const char *near; /* the node that answers, and those on its side */
    const char *far;  /* the others; those that run, if `split` */
    bool split;       /* a node of the other side runs and can be reached */
};

/* Draws the conclusion, without I/O. The texts are in the arena. */
struct lq_partition
lq_partition_judge(const struct lq_partition_evidence *evidence,
                   struct lq_arena *arena);

/* What to ask for beyond `nodes`. */
struct lq_partition_query {
    /* The API's list with `name` and `running`; NULL: this user gets none. */
    const json_t *nodes;
    /* Whose queues show the nodes in that case; NULL: do not list queues. */
    const char *vhost;
};

/*
 * Gathers the evidence that this user can get, and judges it. A list of nodes
 * that all run takes no request. A request that is denied or unknown adds no
 * evidence. Returns as lq_management_get(); `out` is valid whatever the status.
 */
enum lq_status lq_partition_read(struct lq_management *management,
                                 const struct lq_partition_query *query,
                                 struct lq_diags *diags,
                                 struct lq_partition *out) LQ_CHECK;

/* Whether it is more than a node that may simply be stopped. */
bool lq_is_partitioned(const struct lq_partition *partition);

/* What is wrong with a cluster that is incomplete or seen from a minority. */
const char *lq_partition_text(const struct lq_partition *partition,
                              struct lq_arena *arena);

/* How to make that cluster whole. */
const char *lq_partition_advice(const struct lq_partition *partition,
                                struct lq_arena *arena);

#endif
