/* Derives a migration, or its rollback, from the plan and what is live. */
#ifndef LQ_MIGRATE_PLAN_H
#define LQ_MIGRATE_PLAN_H

#include "compare/finding.h"
#include "migrate/replace.h"
#include "policy/in_force.h"

struct lq_migration_input {
    const struct lq_topology *plan; /* or its chosen part */
    const struct lq_live *live;
    const struct lq_policies *policies; /* during the run; NULL: none */
    bool limited;                       /* the virtual host has max-queues */
    size_t free_queues;                 /* how many more it then takes */
    bool no_lock;                       /* no queues are declared as locks */
    bool publishers_stopped; /* those that send by name, says the user */
    /* Steps that set policies which existing objects get; or NULL. */
    const struct lq_steps *late_policies;
    /* The set of the exchanges whose bindings those need; or NULL. */
    const struct lq_map *policy_routes;
    /*
     * Replace nothing: give each queue, old or new, its routes and messages
     * back, and delete the temporary queues. This is the way back from the
     * state after any step. `plan` is then that of the migration.
     */
    bool rollback;
};

struct lq_migration {
    /*
     * The plan for its rollback: the replaced queues, with the types and roles
     * that the migration has found for them.
     */
    struct lq_topology plan;
    struct lq_policies present; /* before the run */
    struct lq_steps steps;
    struct lq_array replaced; /* struct lq_replaced * */
    /* const struct lq_queue *: get messages by bindings only, and lack one */
    struct lq_array unbound;
    /* const struct lq_live_binding *: the API does not show its exact arguments
     */
    struct lq_array others;
    struct lq_array
        locks; /* const char *: `locked` of the replaced queues, once */
    /*
     * The late policies would change an old queue, so they are set once the old
     * queues are deleted: temporary queues meet the present policies too.
     */
    bool policies_wait;
    size_t needed_queues;  /* the fewest that the virtual host must take */
    struct lq_diff diff;   /* of lq_diff() */
    struct lq_diff extras; /* of lq_diff_unexpected() */
};

/*
 * First declares and binds what is missing, each dead-letter target before its
 * sources. Then replaces the queues that differ, as many together as max-queues
 * allows. A replaced queue keeps all its bindings. The steps do not
 * depend on message counts. LQ_OK or LQ_NOMEM.
 *
 * The queues of the steps have the type that they will get. A queue that is a
 * group by itself has the role that the broker's routes give it. Only a delay
 * queue that a TTL of the queue empties, before and after, gets LQ_ROLE_RETRY:
 * it drains, and its temporary queue must have an x-message-ttl. No other may.
 */
enum lq_status lq_migration_plan(const struct lq_migration_input *input,
                                 struct lq_arena *arena,
                                 struct lq_migration *out) LQ_CHECK;

#endif
