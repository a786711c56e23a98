/*
 * Which policies and operator policies can be in force on the objects of a
 * virtual host while they are set one at a time. State 0 is the broker as it
 * is. Does no I/O.
 */
#ifndef LQ_POLICY_TRANSITION_H
#define LQ_POLICY_TRANSITION_H

#include "core/policy/settings.h"

/* The state after every write. */
#define LQ_FINAL_STATE SIZE_MAX

/* A policy that is to be created or updated. */
struct lq_policy_write {
    const struct lq_policy *wanted;
    bool is_operator;
    bool meets_existing;                   /* one of its `objects` exists */
    const struct lq_live_policy *replaced; /* of the same name, or NULL */
    /* Both are LQ_FINAL_STATE until the caller has chosen an order. */
    size_t set_in;           /* the first state with `wanted` */
    size_t replaced_in;      /* the first state without `replaced` */
    struct lq_array objects; /* struct lq_affected *, that either may match */
    /* The names of the queues that must have their policies after this write,
       since what follows relies on them. */
    struct lq_array awaited;
};

/* A policy that matches an object, or may. */
struct lq_candidate {
    const struct lq_live_policy *policy; /* NULL: the absence of any */
    struct lq_policy_write *write;       /* that adds or replaces it, or NULL */
    bool is_new;                         /* `write` adds it */
    bool certain;                        /* it matches beyond doubt */
    bool is_operator; /* it competes only with other operator policies */
};

/* A queue or exchange that some write concerns. */
struct lq_affected {
    const char *name;
    bool exists; /* in state 0 */
    enum lq_target target;
    const struct lq_live_arguments *arguments;
    /* those with a `write` come first, and the absence of any last */
    const struct lq_candidate *candidates;
    size_t candidate_count;
    double top_priority; /* of the candidates */
};

struct lq_transition {
    const struct lq_live *before;
    /* With the writes and all that the plan declares; without `objects`, a
       copy of `before`. */
    struct lq_live after;
    struct lq_arena *arena;
    struct lq_policy_write *writes;
    size_t write_count;
    /* struct lq_affected *, that exist; the queues come first */
    struct lq_array objects;
    /* The same by name. Unless there is none, the new objects are there too. */
    struct lq_map queues;
    struct lq_map exchanges;
};

/*
 * Matches the policies against the objects. The caller sets `before`, `arena`,
 * and the `wanted` and `is_operator` of each write. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_transition_init(struct lq_transition *transition,
                                  const struct lq_topology *plan) LQ_CHECK;

static inline const struct lq_affected *
lq_affected_at(const struct lq_array *objects, size_t index)
{
    return lq_array_pointer(objects, index);
}

/* Whether a candidate may be in force in a state: in a tie, several may. */
bool lq_may_be_in_force(const struct lq_affected *object,
                        const struct lq_candidate *candidate, size_t state);

/*
 * A policy, or operator policy, that may be in force in a state but not in the
 * final state. NULL if there is none, or no `object`.
 */
const struct lq_candidate *lq_former_in(const struct lq_affected *object,
                                        bool is_operator, size_t state);

/*
 * Whether the write that leads to a state puts no policy in force for an
 * existing object, except its first or its final one.
 */
bool lq_is_direct(const struct lq_policy_write *write, size_t state);

/*
 * What a broker holds once these policies are set; they precede the others. It
 * borrows from `live`. A lack of memory is noted in `arena`.
 */
struct lq_live lq_live_with_policies(const struct lq_live *live,
                                     const struct lq_policy *list, size_t count,
                                     struct lq_arena *arena);

/* The same without the policies whose names are in a set. */
struct lq_live lq_live_without_policies(const struct lq_live *live,
                                        const struct lq_map *names,
                                        struct lq_arena *arena);

/*
 * What `live` holds once the plan's policies are set, and all that the plan
 * manages is declared or replaced. Nothing is deleted, and an external object
 * stays as it is. `out` borrows from `live`. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_live_as_planned(const struct lq_topology *plan,
                                  const struct lq_live *live,
                                  struct lq_arena *arena,
                                  struct lq_live *out) LQ_CHECK;

/*
 * What a broker holds once `wanted` is set: `present`, which may be NULL, if
 * that needs no write. NULL when out of memory.
 */
const struct lq_live_policy *
lq_policy_once_set(const struct lq_policy *wanted,
                   const struct lq_live_policy *present,
                   struct lq_arena *arena);

#endif
