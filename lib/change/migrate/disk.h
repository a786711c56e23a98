/*
 * The disk space that a migration takes. A node that falls below its
 * disk_free_limit blocks all publishers of the cluster, and so the migration,
 * its rollback and its resumption.
 */
#ifndef LQ_MIGRATE_DISK_H
#define LQ_MIGRATE_DISK_H

#include "broker/read/cluster.h"
#include "change/migrate/capacity.h"
#include "change/steps/plan.h"
#include "messages/transfer/session.h"

/* A queue whose messages move. Sizes here and below are bytes on disk. */
struct lq_disk_load {
    uint64_t bytes;
    unsigned moves;   /* 2, or 1 from a temporary queue */
    bool to_quorum;   /* or to a classic queue */
    bool mirrored;    /* that classic queue is taken to be on all nodes */
    const char *home; /* of a classic source, which shrinks at once; or NULL */
};

/*
 * Sets `needed` and `sharers` of each node to the most that the loads add at a
 * time, wherever the broker places the new queues. Does no I/O.
 */
void lq_disk_estimate(const struct lq_disk_load *loads, size_t count,
                      struct lq_disk_needs *needs);

/*
 * Estimates from the counted backlogs, and adds an error to the session for
 * each node that lacks room. Waits for current figures where they matter.
 * `out` is zeroed, or has the result of an earlier call.
 */
enum lq_status lq_disk_check(struct lq_session *session,
                             const struct lq_flows *flows,
                             const struct lq_cluster *cluster,
                             struct lq_disk_needs *out) LQ_CHECK;

/*
 * A sentence if the move may take over half of a node's room, with 1 MiB for a
 * message of unknown size; else NULL.
 */
const char *lq_disk_text(const struct lq_disk_needs *needs,
                         struct lq_arena *arena);

#endif
