/* Recognises a renamed queue by its bindings. Does no I/O. */
#ifndef LQ_DIFF_RENAMES_H
#define LQ_DIFF_RENAMES_H

#include "output/diff.h"

/*
 * Pairs each queue that the files lack with the planned queue that has the
 * same bindings, unless the files retire it or another queue would fit too, and
 * says so in the advice of their findings. Returns the pairs that a command may
 * take, as struct lq_rename: the old queue is known to be the files', and the
 * new queue does not exist yet. Before them come those that are `in_file` and
 * whose old queue exists; these need no option, and get no advice. A lack of
 * memory is noted in the arena.
 */
struct lq_array lq_suggest_renames(struct lq_diff_document *drift,
                                   const struct lq_live *live,
                                   struct lq_arena *arena);

#endif
