/*
 * Plans how what former plans left goes away, without a message being lost.
 */
#ifndef LQ_PRUNE_PLAN_H
#define LQ_PRUNE_PLAN_H

#include "base/diag.h"
#include "live/live.h"
#include "steps/step.h"

struct lq_prune_case {
    const struct lq_topology *plan;
    const struct lq_live *live; /* with figures */
    /* an earlier plan: only what it had, and `plan` has not, goes; NULL:
       whatever lq_diff_unexpected() takes for a former plan's */
    const struct lq_topology *before;
    /* Names of the entries to prune, of either plan, ending with NULL; NULL:
       all. With definitions also of objects, and `plan` is their part. */
    const char *const *only;
    /* For a dry run: steps that come first, and change `live`; or NULL. */
    const struct lq_steps *earlier_steps;
    bool owns_vhost;    /* with definitions: what they lack is nobody else's */
    bool quiet;         /* no warnings about bindings that stay */
    bool moves_letters; /* of v1, to the present dead-letter queues */
    bool predicts;      /* for advice: a queue without a count is no error */
};

/*
 * Derives the steps. What others may use stays: a queue goes only when it is
 * empty and has no consumers, though buckets that the plan no longer has may
 * still return what they hold. The order is such that what is left at any time
 * is found again; definitions follow prune/unwanted.h. An error says each
 * thing that is in the way. LQ_OK, LQ_REFUSED (there are errors) or LQ_NOMEM.
 */
enum lq_status lq_prune(const struct lq_prune_case *about,
                        struct lq_diags *diags, struct lq_steps *out) LQ_CHECK;

#endif
