/* Limits findings to the part of a topology that '--only' chose. */
#ifndef LQ_COMPARE_CHOSEN_H
#define LQ_COMPARE_CHOSEN_H

#include "compare/findings/finding.h"

/*
 * Of the findings about `part->whole`, keeps those about the objects of the
 * part, the bindings to them, its entries and the virtual host. `others` may
 * name objects that are left over, up to a NULL, to keep with their bindings.
 */
void lq_diff_keep_part(const struct lq_topology *part,
                       const char *const *others, struct lq_arena *arena,
                       struct lq_diff *diff);

#endif
