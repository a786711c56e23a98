/* Quotes input that was not understood, without the passwords in it. */

#ifndef LQ_BASE_EXCERPT_H
#define LQ_BASE_EXCERPT_H

#include "core/base/arena.h"

#include <stdbool.h>
#include <stddef.h>

/*
 * Whether a text may have a URL's user part, or a word such as "password" with
 * a value after it. Linear.
 */
bool lq_may_hold_secret(const char *text, size_t length);

/*
 * Returns the text, printable. Of one that may hold a secret, only the first
 * word and " ...". "" when out of memory.
 */
const char *lq_excerpt(struct lq_arena *arena, const char *text, size_t length);

#endif
