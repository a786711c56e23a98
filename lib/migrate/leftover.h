/* What former plans left on a broker, and in which order it can go. */
#ifndef LQ_MIGRATE_LEFTOVER_H
#define LQ_MIGRATE_LEFTOVER_H

#include "compare/finding.h"
#include "graph/graph.h"
#include "live/live.h"
#include "model/topology.h"

/*
 * When something goes. Buckets of entries that stay go first, as what they hold
 * returns by exchanges and bindings that may go as well. What is left of a
 * whole entry goes together: each of its queues is known by the others.
 */
enum lq_left_phase { LQ_LEFT_BUCKETS, LQ_LEFT_WAYS, LQ_LEFT_FAMILIES };

struct lq_left_queue {
    const char *name;
    const struct lq_live_queue *live;
    const struct lq_logical *logical; /* NULL: its entry is gone */
    enum lq_role role;
    enum lq_left_phase phase;
    const char *why; /* a constant */
};

/* A binding; of those to one queue, a list. */
struct lq_left_binding {
    const struct lq_binding *binding;
    const struct lq_left_binding *next;
    enum lq_left_phase phase;
    const char *why; /* a constant */
};

/* An exchange, which goes once its last binding can. */
struct lq_left_exchange {
    const char *name;
    enum lq_role role;
    enum lq_left_phase phase;
    const struct lq_logical *logical;
};

/* A binding that the plan does not have, but that may still be in use. */
struct lq_kept_binding {
    const struct lq_binding *binding;
    const char *needed_by; /* a queue that dead-letters through the binding;
                              NULL: no former plan is known to have had it */
};

struct lq_leftovers {
    /* the caller sets these; the rest is zeroed at first */
    const struct lq_topology *plan;
    const struct lq_topology *before; /* as in struct lq_prune_case */
    const char *const *only;          /* likewise */
    const struct lq_live *live;
    const struct lq_diff *found; /* beside definitions; NULL: to be compared */
    struct lq_arena *arena;
    /* set by lq_leftovers_find() */
    struct lq_array queues;    /* struct lq_left_queue * */
    struct lq_array bindings;  /* struct lq_left_binding * */
    struct lq_array exchanges; /* struct lq_left_exchange * */
    struct lq_array kept;      /* struct lq_kept_binding */
    struct lq_queue_graph graph;
    struct lq_map queue_index;
    struct lq_map binding_index; /* the first to each queue */
    struct lq_map exchange_index;
};

/* LQ_OK or LQ_NOMEM. */
enum lq_status lq_leftovers_find(struct lq_leftovers *left) LQ_CHECK;

/* Whether `only` admits an entry. NULL is admitted only if all entries are. */
bool lq_left_is_chosen(const struct lq_leftovers *left,
                       const struct lq_logical *logical);

/*
 * Returns the name of a queue that stays and whose dead letters may pass this
 * binding of a direct exchange, or NULL.
 */
const char *lq_left_dead_letter_source(const struct lq_leftovers *left,
                                       const struct lq_binding *binding);

const struct lq_left_queue *lq_left_queue_at(const struct lq_leftovers *left,
                                             size_t index);
const struct lq_left_binding *
lq_left_binding_at(const struct lq_leftovers *left, size_t index);
const struct lq_left_exchange *
lq_left_exchange_at(const struct lq_leftovers *left, size_t index);

/* Whether a binding goes by itself, and not with its queue or exchange. */
bool lq_left_is_unbound(const struct lq_leftovers *left,
                        const struct lq_left_binding *binding);

/*
 * Whether a live binding goes: it is a leftover, or it leads from an exchange
 * that goes to a bucket or dead-letter queue that goes.
 */
bool lq_left_goes(const struct lq_leftovers *left,
                  const struct lq_live_binding *binding);

#endif
