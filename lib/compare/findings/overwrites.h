/* The policies of other owners that a plan overwrites. Does no I/O. */
#ifndef LQ_COMPARE_OVERWRITES_H
#define LQ_COMPARE_OVERWRITES_H

#include "core/base/diag.h"
#include "core/state/live.h"

#define LQ_RENAME_POLICY                                                       \
    "give your policy another name; see 'Two owners use one policy name' in "  \
    "lilyq-owner(7)"

/*
 * Finds each policy of a plan that only other owners list, and that a queue or
 * exchange of theirs would lose. Maps its name to a printable reason, which
 * names an owner and one such object. The arena notes a lack of memory.
 */
struct lq_map lq_refused_overwrites(const struct lq_topology *plan,
                                    const struct lq_live *live,
                                    struct lq_arena *arena);

/*
 * Warns of such objects if the plan's owner lists the policy too. A refusal
 * would keep both owners from making the same edit. `left` is the state that
 * the run leaves.
 */
void lq_warn_shared_policies(const struct lq_topology *plan,
                             const struct lq_live *live,
                             const struct lq_live *left,
                             struct lq_diags *diags);

#endif
