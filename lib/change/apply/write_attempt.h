/* Private to write_order.c: whether one write may come next. Does no I/O. */
#ifndef LQ_APPLY_WRITE_ATTEMPT_H
#define LQ_APPLY_WRITE_ATTEMPT_H

#include "change/apply/write_order.h"

/* What an attempt may give up. The two rules hold for each. */
enum lq_leniency {
    /* Nothing: both rules hold for every queue, whether it is in use or not. */
    LQ_ORDER_STRICT,
    /* A policy may precede its route, where no message is lost by that. */
    LQ_ORDER_ALLOWS_LATE_ROUTE,
    /* A copy of a replaced policy may stay until the last write. */
    LQ_ORDER_ALLOWS_COPY,
    /* No client publishes to a new object before the write that needs it. */
    LQ_ORDER_TRUSTS_NEW_OBJECTS,
    /* A queue that is in use may get further messages before its TTL. */
    LQ_ORDER_ALLOWS_LATE_TTL
};

/* The search for an order. */
struct lq_ordering {
    const struct lq_transition *transition;
    const struct lq_map *uses;
    struct lq_write_order *out;
    struct lq_queue_graph first; /* before the run */
    struct lq_queue_graph last;  /* after it */
    struct lq_array bindings;    /* struct item *: the new ones */
    size_t routes;               /* how many were followed */
    /* The current attempt. Its write leads from state `made` to the next. */
    size_t made;
    enum lq_leniency leniency;
    struct lq_array flows;    /* struct flow */
    struct lq_array marks;    /* size_t *, that were UNSET */
    struct lq_array awaited;  /* names, as in struct lq_policy_write */
    struct lq_array blockers; /* names */
};

/* Begins the attempts, once both graphs are built. The arenas note failures. */
void lq_ordering_prepare(struct lq_ordering *ordering);

/*
 * Whether a write, whose states are set, may come next. If so, the declarations
 * that it needs get their batch, and `awaited` is set; otherwise `blockers` is.
 */
bool lq_ordering_try(struct lq_ordering *ordering,
                     const struct lq_policy_write *write);

/* After the last write: sets `awaited` for the remaining declarations. */
void lq_ordering_finish(struct lq_ordering *ordering);

/* Whether a reading shows a way into a queue, which may be NULL. */
bool lq_could_be_entered(const struct lq_queue_node *node);

#endif
