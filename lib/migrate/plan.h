/* Derives a migration, or its rollback, from the plan and what is live. */
#ifndef LQ_MIGRATE_PLAN_H
#define LQ_MIGRATE_PLAN_H

#include "compare/finding.h"
#include "migrate/replace.h"
#include "policy/in_force.h"

/*
 * Queues that are chosen, locked and rolled back together: those of an entry,
 * or one of a definitions file.
 */
struct lq_group {
    const char *name;   /* of the entry, or of the queue */
    const char *locked; /* the queue whose lock keeps other runs out */
};

struct lq_group lq_group_of(const struct lq_queue *queue);

struct lq_migration_input {
    const struct lq_topology *plan;
    const struct lq_map *chosen; /* set of the names of groups; NULL: all */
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
     * The input's plan, in which each queue of a definitions file has the type
     * that it will get and the role of its purpose. Only a delay queue that a
     * TTL of the queue empties, before and after, has LQ_ROLE_RETRY: it drains,
     * and its temporary queue must have an x-message-ttl. No other may.
     */
    const struct lq_topology *plan;
    struct lq_steps steps;
    struct lq_array replaced; /* struct lq_replaced * */
    struct lq_array unbound;  /* const struct lq_queue *: of entries, and only
                                 lack a binding */
    /* const struct lq_live_binding *: the API does not show its exact arguments
     */
    struct lq_array others;
    struct lq_array groups; /* struct lq_group: those with a replaced queue */
    /*
     * The late policies would change an old queue, so they are set once the old
     * queues are deleted: temporary queues meet the present policies too.
     */
    bool policies_wait;
    size_t needed_queues;  /* the fewest that the virtual host must take */
    struct lq_diff diff;   /* of lq_diff() */
    struct lq_diff extras; /* of lq_diff_unexpected() */
};

/* Whether an entry is managed, and one of those to migrate; true for NULL. */
bool lq_migration_includes(const struct lq_migration_input *input,
                           const struct lq_logical *logical);

/*
 * First declares and binds what is missing, each dead-letter target before its
 * sources. Then replaces the queues that differ, as many together as max-queues
 * allows. A replaced queue keeps all its bindings. The steps do not
 * depend on message counts. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_migration_plan(const struct lq_migration_input *input,
                                 struct lq_arena *arena,
                                 struct lq_migration *out) LQ_CHECK;

#endif
