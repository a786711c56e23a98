/*
 * Describes what a broker has of the files, so that the checks of lint can
 * judge it as they judge the files. Does no I/O.
 */
#ifndef LQ_LINT_DEPLOYED_H
#define LQ_LINT_DEPLOYED_H

#include "compare/vhosts/wanted.h"

/*
 * Returns `live` with what an earlier run has deployed of a plan, and this run
 * only restores: the missing objects that the owner lists, and the objects of
 * an unfinished replacement. It also gets the external entries, which are no
 * run's work. The arena notes a lack of memory.
 */
struct lq_live lq_live_restored(const struct lq_topology *plan,
                                const struct lq_live *live,
                                struct lq_arena *arena);

/*
 * Returns `live` with each binding of a plan whose two ends it has. The arena
 * notes a lack of memory.
 */
struct lq_live lq_live_assumed_bound(const struct lq_topology *plan,
                                     const struct lq_live *live,
                                     struct lq_arena *arena);

/*
 * Returns the files of a vhost as `live` has them: without what is missing, and
 * with the names, flags, arguments and bindings of the queues there. The places
 * are those of the files. `new_names` has the planned name of each renamed
 * queue by its former name. With `has_unplanned`, the result also has the
 * queues that have left the files. The arena notes a lack of memory.
 */
struct lq_vhost lq_vhost_as_deployed(const struct lq_vhost *vhost,
                                     const struct lq_live *live,
                                     const struct lq_map *new_names,
                                     bool has_unplanned);

#endif
