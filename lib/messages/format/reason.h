/* Joins failure reasons that differ only in ids or numbers. */
#ifndef LQ_LETTER_REASON_H
#define LQ_LETTER_REASON_H

#include "messages/format/letter.h"

/* A group's key is cut to so many characters, of which the last are "...". */
#define LQ_GROUP_KEY_COLUMNS ((size_t)255)

/*
 * Returns a message's reason with "<n>" for each id or number. A rejection code
 * stays as it is. Empty when out of memory.
 */
struct lq_bytes lq_reason_pattern(const struct lq_letter *letter,
                                  struct lq_arena *arena);

/* Whether `key` is the reason or its pattern, as a group's key shows them. */
bool lq_reason_has_key(const struct lq_letter *letter, const char *key,
                       struct lq_arena *arena);

#endif
