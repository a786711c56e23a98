/* Derives a migration, or its rollback, from the plan and what is live. */
#ifndef LQ_MIGRATE_PLAN_H
#define LQ_MIGRATE_PLAN_H

#include "change/apply/policies.h"
#include "change/apply/write_order.h"
#include "change/migrate/replace.h"
#include "compare/findings/finding.h"
#include "core/policy/in_force.h"
#include "core/routing/graph.h"

struct lq_migration_input {
    const struct lq_topology *plan; /* or its chosen part */
    const struct lq_live *live;
    const struct lq_policies
        *policies;           /* the file's too; NULL: those of `live` */
    bool lacks_tag;          /* the user may set no policy */
    const char *tag_advice;  /* how to change that; NULL: not known */
    bool limited;            /* the virtual host has max-queues */
    size_t free_queues;      /* how many more it then takes */
    bool is_preview;         /* the deployment will check the shovels */
    bool no_lock;            /* no queues are declared as locks */
    bool publishers_stopped; /* those that send by name, says the user */
    bool holds_publishers;   /* the run has a command for that */
    struct lq_map renames;   /* the name of a live queue, by its planned name */
    struct lq_map handovers; /* by name: struct lq_replaced that have one */
    /* Steps that set policies which existing objects get; or NULL. */
    const struct lq_steps *late_policies;
    const struct lq_write_order *order; /* of those steps; or NULL */
    /*
     * Replace nothing: give each queue, old or new, its routes and messages
     * back, and delete the temporary queues. This is the way back from the
     * state after any step. `plan` is then that of the migration.
     */
    bool rollback;
};

/* Queues with more messages together do not wait for each other's moves. */
#define LQ_BATCH_MESSAGES 25000

/* A policy of policy/during.h, and the queues that need it after the steps. */
struct lq_policy_use {
    const char *policy;
    size_t count;
    bool is_deleted; /* by a step */
};

struct lq_migration {
    /*
     * The plan for its rollback: the replaced queues, with the types and roles
     * that the migration has found for them.
     */
    struct lq_topology plan;
    struct lq_policies present; /* before the run */
    struct lq_policies future;  /* after it, without those of policy/during.h */
    /* The routes likewise; a renamed queue has both names after the run. */
    struct lq_queue_graph before;
    struct lq_queue_graph after;
    struct lq_steps steps;
    struct lq_array replaced;     /* struct lq_replaced * */
    struct lq_map replaced_index; /* the same, by name and old name */
    struct lq_array policies;     /* struct lq_policy_use * */
    struct lq_map policy_index;   /* the same, by name */
    struct lq_map policy_of;      /* the same, by each queue that needs one */
    /* const struct lq_queue *: get messages by bindings only, and lack one */
    struct lq_array unbound;
    /* const struct lq_live_binding *: the API does not show its exact arguments
     */
    struct lq_array others;
    struct lq_array
        locks;      /* const char *: `locked` of the replaced queues, once */
    bool lacks_tag; /* as in its input */
    size_t needed_queues;  /* the fewest that the virtual host must take */
    struct lq_diff diff;   /* of lq_diff() */
    struct lq_diff extras; /* of lq_diff_unexpected() */
};

/*
 * First declares and binds what is missing, each dead-letter target before its
 * sources, and sets the policies. Then replaces the queues that differ, as many
 * together as max-queues and LQ_BATCH_MESSAGES allow. A replaced queue keeps
 * all its bindings. Only the order of the steps depends on message counts.
 * LQ_OK or LQ_NOMEM.
 *
 * The queues of the steps have the type that they will get. A queue that is a
 * group by itself has the role that the broker's routes give it. Only a queue
 * whose TTL returns messages to the queue that rejected them, or a delay queue
 * whose messages would lose their route, gets LQ_ROLE_RETRY: it drains, and its
 * temporary queue must have an x-message-ttl. No other may.
 */
enum lq_status lq_migration_plan(const struct lq_migration_input *input,
                                 struct lq_arena *arena,
                                 struct lq_migration *out) LQ_CHECK;

#endif
