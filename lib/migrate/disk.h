/*
 * The disk space that a migration takes. A node that falls below its
 * disk_free_limit blocks all publishers of the cluster, and so the migration,
 * its rollback and its resumption.
 */
#ifndef LQ_MIGRATE_DISK_H
#define LQ_MIGRATE_DISK_H

#include "live/cluster.h"
#include "migrate/capacity.h"
#include "transfer/session.h"

/* A queue whose messages move. Sizes here and below are bytes on disk. */
struct lq_disk_load {
    uint64_t bytes;
    unsigned moves;   /* 2, or 1 from a temporary queue */
    bool to_quorum;   /* or to a classic queue */
    bool mirrored;    /* that classic queue is taken to be on all nodes */
    const char *home; /* of a classic source, which shrinks at once; or NULL */
};

struct lq_node_disk {
    const char *name; /* printable; NULL: the user cannot list the nodes */
    bool known;       /* `free` and `limit` */
    uint64_t free;
    uint64_t limit;  /* disk_free_limit */
    uint64_t needed; /* for it and the nodes that share its disk */
    uint64_t uptime; /* differs in each sample of the statistics; 0: none */
    size_t sharers;  /* nodes on that disk, this one included */
};

struct lq_disk_needs {
    struct lq_node_disk *nodes;
    size_t count;     /* 0: no message moves */
    uint64_t unsized; /* messages whose bodies are left out, being unknown */
};

/*
 * Sets `needed` and `sharers` of each node to the most that the loads add at a
 * time, wherever the broker places the new queues. Does no I/O.
 */
void lq_disk_estimate(const struct lq_disk_load *loads, size_t count,
                      struct lq_disk_needs *needs);

/* What a node can write before its alarm; 0 if that is not known. */
uint64_t lq_disk_room(const struct lq_node_disk *node);

/*
 * Estimates from the counted backlogs, and adds an error to the session for
 * each node that lacks room. Waits for current figures where they matter.
 */
enum lq_status lq_disk_check(struct lq_session *session,
                             const struct lq_flows *flows,
                             const struct lq_cluster *cluster,
                             struct lq_disk_needs *out) LQ_CHECK;

/* The needs in a sentence; NULL if there are none. */
const char *lq_disk_text(const struct lq_disk_needs *needs,
                         struct lq_arena *arena);

#endif
