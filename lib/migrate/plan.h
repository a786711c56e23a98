/* Derives a migration, or its rollback, from the plan and what is live. */
#ifndef LQ_MIGRATE_PLAN_H
#define LQ_MIGRATE_PLAN_H

#include "compare/finding.h"
#include "migrate/replace.h"
#include "policy/in_force.h"

struct lq_migration_input {
    const struct lq_topology *plan;
    const bool *chosen; /* by logical queue; NULL: all */
    const struct lq_live *live;
    const struct lq_policies *policies; /* during the run; NULL: none */
    bool limited;                       /* the virtual host has max-queues */
    size_t free_queues;                 /* how many more it then takes */
    bool no_lock;                       /* no queues are declared as locks */
    /*
     * Replace nothing: give each queue, old or new, its routes and messages
     * back, and delete the temporary queues. This is the way back from the
     * state after any step.
     */
    bool rollback;
};

struct lq_migration {
    struct lq_steps steps;
    struct lq_array replaced; /* struct lq_replaced * */
    struct lq_array unbound;  /* const struct lq_queue *: only lack a binding */
    /* const struct lq_live_binding *: not planned, and would be lost */
    struct lq_array others;
    /* const struct lq_logical *: the entries that have a replaced queue */
    struct lq_array entries;
    size_t needed_queues;  /* the fewest that the virtual host must take */
    struct lq_diff diff;   /* of lq_diff() */
    struct lq_diff extras; /* of lq_diff_unexpected() */
};

/* Whether an entry is managed, and one of those to migrate. */
bool lq_migration_includes(const struct lq_migration_input *input,
                           const struct lq_logical *logical);

/*
 * First declares and binds what is missing, each dead-letter target before its
 * sources. Then replaces the queues that differ, as many together as max-queues
 * allows. A replaced queue keeps the bindings of former plans. The steps do not
 * depend on message counts. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_migration_plan(const struct lq_migration_input *input,
                                 struct lq_arena *arena,
                                 struct lq_migration *out) LQ_CHECK;

#endif
