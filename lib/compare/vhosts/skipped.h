/* Reads the files that a run sees, but does not deploy. */
#ifndef LQ_VHOSTS_SKIPPED_H
#define LQ_VHOSTS_SKIPPED_H

#include "compare/vhosts/wanted.h"

/*
 * Plans each file of `paths`, which has one on each line or is NULL, with the
 * settings of `wanted`. Reports nothing. Returns the first of the files that
 * are about queues, or NULL. A lack of memory is noted in the arena.
 */
const struct lq_skipped_file *lq_skipped_read(const struct lq_wanted *wanted,
                                              const char *paths,
                                              struct lq_arena *arena);

/*
 * Reports an error for each file of `paths` that is part of the loaded
 * topology: see LILYQ_OPTION_NEARBY_FILES. Returns lines with their paths, or
 * NULL if there is none.
 */
const char *lq_skipped_refuse(const struct lq_wanted *wanted, const char *paths,
                              struct lq_diags *diags);

#endif
