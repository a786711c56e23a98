/*
 * The names that the files retire or forget: see lilyq-removal(7) and
 * lilyq-owner(7).
 */
#ifndef LQ_MODEL_REMOVAL_H
#define LQ_MODEL_REMOVAL_H

#include "core/base/map.h"
#include "core/model/schema.h"
#include "core/model/topology.h"

enum lq_removal_kind { LQ_RETIRE, LQ_FORGET, LQ_REMOVAL_KINDS };

/* "lilyq_retire", "lilyq_forget": the members of a JSON document. */
extern const char *const lq_removal_members[LQ_REMOVAL_KINDS];

/* The key of [broker] that lists the names of a kind; an index of lq_keys. */
static inline enum lq_broker_key lq_removal_row(enum lq_removal_kind kind)
{
    return kind == LQ_RETIRE ? LQ_BROKER_KEY_retire : LQ_BROKER_KEY_forget;
}

struct lq_removal {
    enum lq_removal_kind kind;
    const char *name;
    const char *vhost; /* NULL: every vhost of the run */
    const char *key;   /* as its file spells it */
    struct lq_place place;
    struct lq_removal *next; /* with the same name */
};

/* Those of all files of a run. They live in its arena. */
struct lq_removals {
    struct lq_array items; /* struct lq_removal */
    struct lq_map by_name;
    const char *keys[LQ_REMOVAL_KINDS]; /* see lq_removal_key(); or NULL */
    bool has_owners;                    /* the files name different owners */
};

static inline bool lq_has_removals(const struct lq_topology *plan)
{
    return plan->removals && plan->removals->items.count > 0;
}

/* Where the files of a plan have a name for a vhost; or NULL. */
const struct lq_removal *lq_removal_of(const struct lq_topology *plan,
                                       enum lq_removal_kind kind,
                                       const char *vhost, const char *name);

/* The same for the name of a queue, or else for that of its entry. */
const struct lq_removal *lq_queue_removal(const struct lq_topology *plan,
                                          enum lq_removal_kind kind,
                                          const char *vhost, const char *queue);

/*
 * Whether the files of a plan may forget a name: they neither declare, rename
 * nor retire anything of that name. The first call for a plan fills `in_use`,
 * an empty map with an arena, so that later calls take constant time.
 */
bool lq_may_forget(const struct lq_topology *plan, const char *name,
                   struct lq_map *in_use);

/*
 * "'lilyq_retire'", "'retire' of [broker]" or "'retire' in [broker] of
 * lilyq.ini", as suits the files of a plan.
 */
const char *lq_removal_key(const struct lq_topology *plan,
                           enum lq_removal_kind kind);

#endif
