/* Patterns as PCRE 1 reads them, which Erlang has up to version 27. */

#ifndef LQ_BASE_PCRE1_H
#define LQ_BASE_PCRE1_H

#include "core/base/arena.h"

/*
 * Returns a pattern that means to PCRE2 what this one means to PCRE 1, which
 * takes a hyphen after a set, as in [\w-.], and an unknown escape, as in \i,
 * literally. That is `pattern` itself if it has neither; "" when out of memory.
 */
const char *lq_pattern_for_pcre2(const char *pattern, struct lq_arena *arena);

#endif
