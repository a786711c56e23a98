/* The part of a topology that some of its objects need to work. */
#ifndef LQ_GRAPH_PART_H
#define LQ_GRAPH_PART_H

#include "core/policy/in_force.h"

/* Sets of names. A binding belongs to the part that has its destination. */
struct lq_topology_part {
    struct lq_map exchanges;
    struct lq_map queues;
    struct lq_map policies;
};

/*
 * Finds the queues, exchanges and policies of these names, which end with NULL,
 * and what they need:
 *
 *  - the sources of the bindings to them, and their alternate routes;
 *  - the exchanges and queues that their dead letters reach;
 *  - their policies, and those that outrank one of these somewhere else;
 *  - the other queues of their entry, if they have one.
 *
 * LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_part_find(const struct lq_topology *whole,
                            const char *const *names, struct lq_arena *arena,
                            struct lq_topology_part *out) LQ_CHECK;

#endif
