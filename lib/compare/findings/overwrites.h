/* The policies of other owners that a plan must not overwrite. Does no I/O. */
#ifndef LQ_COMPARE_OVERWRITES_H
#define LQ_COMPARE_OVERWRITES_H

#include "core/state/live.h"

#define LQ_RENAME_POLICY                                                       \
    "give your policy another name; see 'Two owners use one policy name' in "  \
    "lilyq-owner(7)"

/*
 * Finds each policy of a plan that another owner lists, and that a queue or
 * exchange of that owner would lose. Maps its name to a printable reason, which
 * names the owner and one such object. The arena notes a lack of memory.
 */
struct lq_map lq_refused_overwrites(const struct lq_topology *plan,
                                    const struct lq_live *live,
                                    struct lq_arena *arena);

#endif
