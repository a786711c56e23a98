/* What the planners of sync say about a sync that diff may advise. */
#ifndef LQ_DIFF_FORECAST_H
#define LQ_DIFF_FORECAST_H

#include "change/prune/plan.h"
#include "compare/findings/finding.h"

struct lq_apply_request;

/* The options of that sync, beside the options of the diff. */
struct lq_sync_options {
    const char *const *only; /* names, up to a NULL; NULL: everything */
    struct lq_array renames; /* struct lq_rename */
    bool by_name;            /* the publishers of what is replaced must stop */
    bool live;               /* it finishes a run with '--live' */
    bool passwords;          /* it changes some */
    bool claims; /* it needs '--owns-vhost' for leftovers of entries */
};

struct lq_forecast {
    bool passes;              /* no planner has refused or failed */
    struct lq_steps steps;    /* of prune; refused steps too */
    struct lq_steps retained; /* as in struct lq_prune_case */
    /* Only a preview on the broker knows the rest. */
    bool is_previewed;
    bool has_consumers; /* of replaced queues; they must stop first */
    bool leaves_drift;  /* lq_depends_on_steps() of a finding afterwards */
};

/*
 * Whether steps for other objects can cause or end such drift: a policy may
 * outrank another, and a replaced or renamed queue takes its bindings along.
 */
bool lq_depends_on_steps(const struct lq_finding *finding);

/* Previews a sync on the broker. This folder cannot call sync itself. */
struct lq_previewer {
    /* lq_sync_forecast(); NULL: there is no management API to ask */
    struct lq_forecast (*preview)(const struct lq_apply_request *request,
                                  const struct lq_sync_options *options,
                                  struct lq_arena *arena);
    const struct lq_apply_request *request;
};

/*
 * Asks only the planners that need no broker, for the deletions of `about` once
 * `part` is deployed on its `live`. `renames` is NULL if no migration leaves
 * fewer queues. A lack of memory is noted in the arena of `live`.
 */
struct lq_forecast lq_forecast_offline(struct lq_prune_case about,
                                       const struct lq_topology *part,
                                       const struct lq_array *renames);

#endif
