/* The objects of the files that a run sees, but does not deploy. */
#ifndef LQ_COMPARE_SKIPPED_H
#define LQ_COMPARE_SKIPPED_H

#include "core/model/topology.h"
#include "core/state/owners.h"

struct lq_skipped_lines {
    const struct lq_skipped_file *file;
    struct lq_line_set lines; /* of what the file declares or uses */
    bool has_edits; /* that are not deployed yet, so that any listed object may
                       still be the file's */
};

/* These for each skipped file of a whole plan, in the arena of `live`. */
struct lq_array lq_skipped_lines(const struct lq_topology *plan,
                                 const struct lq_live *live);

/* The name of a skipped file that declares or binds a queue; or NULL. */
const char *lq_skipped_file_with(const struct lq_topology *plan,
                                 const char *queue);

#endif
