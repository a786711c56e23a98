/* What a run skips of its input, for a reviewer who does not see the log. */
#ifndef LQ_API_SKIPPED_H
#define LQ_API_SKIPPED_H

#include "commands/api/session.h"

/*
 * Printable sentences, as const char *: what the options skip, the default
 * files that are not read, and the warnings of the run that `steps` lacks.
 * `steps` is NULL for a diff.
 */
struct lq_array lq_session_skipped(struct lilyq *run,
                                   const struct lq_change_plan *steps);

#endif
