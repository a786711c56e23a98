/* Limits findings to the part of a topology that '--only' chose. */
#ifndef LQ_COMPARE_CHOSEN_H
#define LQ_COMPARE_CHOSEN_H

#include "compare/findings/finding.h"

/* Whether `only`, which ends with NULL, has a name. NULL has every name. */
bool lq_only_has(const char *const *only, const char *name);

/*
 * Whether a run with the names `only`, which end with NULL, may delete the
 * unplanned object of a finding: a named object, a binding to it, or a leftover
 * of a named entry. What these merely need is not named. `renames` is as for
 * lq_former_name().
 */
bool lq_only_deletes(const char *const *only, const struct lq_topology *plan,
                     const struct lq_map *renames,
                     const struct lq_finding *finding, struct lq_arena *arena);

/*
 * Of the findings about `part->whole`, keeps those about the objects of the
 * part, the bindings to them, its entries and the virtual host. Leaves out the
 * unplanned objects that a sync of the part does not cover.
 */
void lq_diff_keep_part(const struct lq_topology *part, struct lq_arena *arena,
                       struct lq_diff *diff);

#endif
