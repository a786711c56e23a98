/* Whether queues can take their messages, and all that will flow in. */
#ifndef LQ_MIGRATE_CAPACITY_H
#define LQ_MIGRATE_CAPACITY_H

#include "graph/graph.h"
#include "migrate/plan.h"

/* What a queue holds. The message count is that of `queue`. */
struct lq_backlog {
    struct lq_live_queue *queue;
    bool is_own;      /* of a migrated group, so that the user may read it */
    bool is_deleted;  /* by the migration */
    bool has_amqp10;  /* messages with a sign of AMQP 1.0 */
    bool is_moved;    /* lilyq publishes its messages again */
    bool to_quorum;   /* they move to a quorum queue */
    bool needs_size;  /* its bytes count towards a replaced queue */
    bool is_measured; /* as far as it can be; no earlier refusal stopped that */
    uint64_t held;    /* at-least-once dead letters among the messages */
    uint64_t expiring;       /* known to have a short expiration of their own */
    uint64_t property_bytes; /* 0: unknown */
    /*
     * A queue that its messages move to counts their headers, and drops the
     * oldest messages above `max_bytes`. NULL: none does.
     */
    const struct lq_queue *dropper;
    uint64_t max_bytes;
    bool grows; /* moved messages may count for more bytes than they do now */
};

/* Whether only a reading of the messages can tell that none will be dropped. */
bool lq_backlog_may_outgrow(const struct lq_backlog *backlog);

/* The queues that a migration involves, and where their messages end up. */
struct lq_flows {
    const struct lq_migration_input *input;
    const struct lq_migration *migration;
    struct lq_arena *arena;
    struct lq_array
        backlogs; /* struct lq_backlog *, for the caller to update */
    /* private */
    struct lq_array targets;
    struct lq_map backlog_index; /* by queue */
    struct lq_map replaced;      /* struct lq_replaced by queue */
    struct lq_map unfinished;    /* groups that have a temporary queue */
    struct lq_queue_graph graph;
    uint64_t run_millis; /* for which consumers may stay stopped */
};

/* `input->policies` must be set. LQ_OK or LQ_NOMEM. */
enum lq_status lq_flows_find(const struct lq_migration_input *input,
                             const struct lq_migration *migration,
                             struct lq_arena *arena,
                             struct lq_flows *out) LQ_CHECK;

/* Adds an error for each queue that would lack room, or expire its backlog. */
void lq_capacity_check(const struct lq_flows *flows, struct lq_diags *diags);

/* Notes what the backlogs showed in a migration that was planned again since.
 */
void lq_flows_mark(const struct lq_flows *flows,
                   struct lq_migration *migration);

#endif
