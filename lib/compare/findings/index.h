/* Finds the objects of a plan by name, in constant time. */
#ifndef LQ_COMPARE_INDEX_H
#define LQ_COMPARE_INDEX_H

#include "compare/findings/finding.h"

/* What exchanges, queues, bindings and policies of a plan have in common. */
struct lq_indexed {
    const struct lq_place *place; /* in a definitions file; NULL: of an entry */
    const char *group;            /* of an exchange or queue */
    enum lq_ownership ownership;  /* likewise; others count as managed */
    bool foreign_bindings;        /* of a queue */
};

struct lq_plan_index {
    /* struct lq_indexed, by enum lq_resource, then by name or
       lq_planned_binding_id(). The map for LQ_VHOST is empty. */
    struct lq_map maps[LQ_VHOST + 1];
};

/* Borrows the names of the plan. A lack of memory is noted in the arena. */
struct lq_plan_index lq_plan_index_of(const struct lq_topology *plan,
                                      struct lq_arena *arena);

#endif
