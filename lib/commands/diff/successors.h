/*
 * Refuses a run that gives a queue the bindings of another queue, and leaves
 * that one its messages or those bindings. This is the rule of apply, migrate
 * and sync for renames and for keys that move. Does no I/O.
 */
#ifndef LQ_DIFF_SUCCESSORS_H
#define LQ_DIFF_SUCCESSORS_H

#include "change/prune/plan.h"
#include "compare/vhosts/wanted.h"

/* A run in one virtual host. */
struct lq_successor_case {
    const struct lq_wanted *wanted;
    const struct lq_vhost *vhost;
    const struct lq_live *live; /* before the run; its arena is used */
    bool owns_vhost;
    /* The run's struct lq_rename; NULL: it is an apply, which cannot rename. */
    const struct lq_array *renames;
    /* Has the `only`, `retire` and `retained` of a sync; else NULL. */
    const struct lq_prune_case *prune;
};

/*
 * Adds an error for each such pair of queues, and returns whether there is one.
 * A run that can rename gets a warning for a likely rename that does no harm,
 * or whose old queue may be another team's. A `renamed_from` is left to
 * apply/findings.c, which can check it without the management API.
 */
bool lq_refuse_successors(const struct lq_successor_case *about,
                          struct lq_diags *diags);

#endif
