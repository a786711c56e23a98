/* Spares the objects of the files that a run sees, but does not deploy. */
#ifndef LQ_COMPARE_SKIPPED_H
#define LQ_COMPARE_SKIPPED_H

#include "compare/findings/finding.h"

/*
 * Makes notes of the findings that would have such an object deleted. If a file
 * has errors, or edits that are not deployed yet, any object may be that
 * file's; only then does a note keep `is_listed`. `plan` is whole.
 */
void lq_diff_spare_skipped(const struct lq_topology *plan,
                           const struct lq_live *live, struct lq_diff *diff);

/* The name of a skipped file that declares or binds a queue; or NULL. */
const char *lq_skipped_file_with(const struct lq_topology *plan,
                                 const char *queue);

#endif
