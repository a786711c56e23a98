/* Whether queues can take their messages, and all that will flow in. */
#ifndef LQ_MIGRATE_CAPACITY_H
#define LQ_MIGRATE_CAPACITY_H

#include "change/loss/loss.h"
#include "change/migrate/plan.h"

/* What a queue holds. The message count is that of `queue`. */
struct lq_backlog {
    struct lq_live_queue *queue;
    bool is_own;      /* of a migrated group, so that the user may read it */
    bool is_deleted;  /* by the migration, which has no handover for it */
    bool has_amqp10;  /* messages with a sign of AMQP 1.0 */
    bool is_moved;    /* lilyq publishes its messages again */
    bool to_quorum;   /* they move to a quorum queue */
    bool needs_size;  /* they may expire into a replaced queue */
    bool overflows;   /* it was refused for lack of room */
    bool is_measured; /* as far as it can be; no earlier refusal stopped that */
    bool is_read_later; /* as in struct lq_waiting */
    bool is_estimated;  /* its bytes, from statistics of other messages */
    bool may_expire;    /* a message that was read has its own expiration */
    bool grows;    /* its messages count for more bytes once they are moved */
    uint64_t held; /* among the messages, as in struct lq_depth */
    uint64_t delayed;        /* among those: they move once they are due */
    uint64_t expiring;       /* known to have a short expiration of their own */
    uint64_t property_bytes; /* 0: unknown */
    struct lq_array keys;    /* as in struct lq_inspection; none: unread */
    /*
     * The new queue and the old queue count the headers of moved messages, and
     * drop the oldest above so many bytes; or LQ_UNLIMITED.
     */
    uint64_t new_max_bytes;
    uint64_t old_max_bytes;
    /* Of a temporary queue: the most messages that its queue drops to take the
       backlog, and at which limit, such as "5 messages". */
    uint64_t excess;
    const char *limit;
};

/* Whether only a reading of the messages can tell that none will be dropped. */
bool lq_backlog_may_outgrow(const struct lq_backlog *backlog);

/* Takes the figures of messages that were read or moved; there must be some. */
void lq_backlog_update(struct lq_backlog *backlog,
                       const struct lq_inspection *found);

/* The queues that a migration involves, and where their messages end up. */
struct lq_flows {
    const struct lq_migration_input *input;
    const struct lq_migration *migration;
    struct lq_arena *arena;
    struct lq_array
        backlogs;           /* struct lq_backlog *, for the caller to update */
    bool has_unread;        /* a backlog `is_read_later` */
    bool is_dry;            /* only a later run will read those */
    struct lq_diags *diags; /* of lq_flows_describe(), for the caller to set */
    uint64_t drain_millis;  /* '--drain-timeout', for the caller to set */
    /* private */
    struct lq_array targets;
    struct lq_map backlog_index; /* by queue */
    struct lq_map unfinished;    /* groups that have a temporary queue */
    struct lq_queue_graph graph;
    uint64_t run_millis; /* for which consumers may stay stopped */
    const struct lq_vhost_change *change; /* of lq_flows_describe() */
    struct lq_drop_consent *consent;
};

/* `input->policies` must be set. LQ_OK or LQ_NOMEM. */
enum lq_status lq_flows_find(const struct lq_migration_input *input,
                             const struct lq_migration *migration,
                             struct lq_arena *arena,
                             struct lq_flows *out) LQ_CHECK;

/*
 * Tells the check for loss what becomes of the backlogs, and what reading them
 * has shown. Judges the `excess` that lq_capacity_check() has found, as
 * lq_losses_judge() does. Borrows both for lq_capacity_measured(). `flows` may
 * be zeroed.
 */
void lq_flows_describe(struct lq_flows *flows,
                       const struct lq_vhost_change *change,
                       struct lq_drop_consent *consent);

/*
 * Adds an error for each queue that would lack room, or expire its backlog.
 */
void lq_capacity_check(const struct lq_flows *flows, struct lq_diags *diags);

/*
 * Checks again, before a queue is deleted, with the backlog that its first move
 * has measured. LQ_OK, or LQ_REFUSED with errors.
 */
enum lq_status lq_capacity_measured(struct lq_flows *flows, const char *queue,
                                    const struct lq_inspection *moved,
                                    struct lq_session *session) LQ_CHECK;

/*
 * Notes what the backlogs showed in the migration, which may have been planned
 * again since, and in its moves among `steps`: those that have this `vhost`.
 */
void lq_flows_mark(const struct lq_flows *flows, const struct lq_steps *steps,
                   const char *vhost);

#endif
