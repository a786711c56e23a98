/* The entries that what is live belongs to, whether planned or not. */
#ifndef LQ_COMPARE_FORMER_H
#define LQ_COMPARE_FORMER_H

#include "core/model/own.h"
#include "core/state/live.h"

/*
 * An entry that v2 once declared. What is live under its name shows that: its
 * main queue dead-letters into its DLQ, a bucket returns to the exchange that
 * its retry exchange is named after, or a DLQ is bound as v2 does it.
 */
struct lq_former {
    const char *name;
    bool is_gone; /* the plan has no entry of that name */
    /* That entry; if gone, the first that shares an exchange with it, or NULL.
     */
    const struct lq_logical *near;
    bool has_main; /* the queue of that name is its main queue */
    struct lq_map roots; /* set: what its exchanges are named after */
};

/* An exchange of such entries whose name is not in the plan. */
struct lq_former_exchange {
    const char *name;
    enum lq_role role;
    const struct lq_logical *near; /* as in struct lq_former */
    bool is_shared;                /* something else is bound to it as well */
};

struct lq_formers {
    const struct lq_own *own;
    const struct lq_live *live;
    struct lq_arena *arena;
    struct lq_map entries;        /* struct lq_former by name */
    struct lq_map exchange_index; /* struct lq_former_exchange by name */
    struct lq_array exchanges;    /* pointers to these */
};

/*
 * Finds them. Without the arguments of queues and the bindings it concludes
 * nothing, nor about what is external in the plan. Linear in the size of what
 * is live.
 */
void lq_formers_init(struct lq_formers *formers, const struct lq_own *own,
                     const struct lq_live *live, struct lq_arena *arena);

/*
 * The queue whose name says what `queue` is. The temporary queue of a bucket
 * that is no longer planned empties itself, and is pruned like that bucket.
 */
const char *lq_formers_original(const struct lq_formers *formers,
                                const char *queue);

/*
 * The entry that is gone and left this queue, and the queue's role; NULL: none
 * is known to have had it.
 */
const struct lq_former *lq_formers_queue(const struct lq_formers *formers,
                                         const char *queue, enum lq_role *role);

/*
 * The entry, gone or planned, of a binding that v2 declared, or that leads from
 * the entry's exchange to its main queue by another key; NULL: of none.
 */
struct lq_former *
lq_formers_binding(const struct lq_formers *formers,
                   const struct lq_live_binding *binding, enum lq_role *role);

#endif
