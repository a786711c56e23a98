/*
 * Finds, among many regular expressions, the few that may match a name. Each is
 * filed under literal texts of which every match contains one.
 */

#ifndef LQ_BASE_PATTERN_INDEX_H
#define LQ_BASE_PATTERN_INDEX_H

#include "core/base/arena.h"

#include <stddef.h>

/* Room for the longest name of a queue. */
#define LQ_PATTERN_START_SIZE 256

/*
 * Copies the literal characters after the '^' that begins a pattern to `start`,
 * without their escapes, and returns the rest of the pattern. A quantifier or
 * '|' in that rest can make them optional. Without '^', `start` is empty.
 */
const char *lq_pattern_start(const char *pattern,
                             char start[LQ_PATTERN_START_SIZE]);

struct lq_pattern_index;

/* An empty index for up to `capacity` patterns; NULL when out of memory. */
struct lq_pattern_index *lq_pattern_index_new(size_t capacity,
                                              struct lq_arena *arena);

/*
 * Adds a valid PCRE pattern, or NULL for one that may match any name. Patterns
 * are numbered from 0. A lack of memory marks the arena.
 */
void lq_pattern_index_add(struct lq_pattern_index *index, const char *pattern);

/*
 * Returns how many patterns may match a name; no other does. `*out` has their
 * numbers, ascending, until the next call. Allocates nothing.
 */
size_t lq_pattern_index_find(struct lq_pattern_index *index, const char *name,
                             const size_t **out);

/*
 * A copy that answers in the order of `numbers`, which lists each pattern once.
 * It borrows `index` and `numbers`, and neither index takes further patterns.
 * NULL when out of memory.
 */
struct lq_pattern_index *
lq_pattern_index_reordered(const struct lq_pattern_index *index,
                           const size_t *numbers, struct lq_arena *arena);

#endif
