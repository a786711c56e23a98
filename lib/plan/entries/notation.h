/* Notation of other languages, which in an entry is part of a name: LQ044. */
#ifndef LQ_CONFIG_NOTATION_H
#define LQ_CONFIG_NOTATION_H

#include "core/model/schema.h"

/*
 * What to say after a name that is probably not meant literally, or NULL. Marks
 * of comments are meant in a name that `was_quoted`. `entry` has the name, and
 * gives the advice its names; it may be NULL.
 */
const char *lq_find_notation(const struct lq_key *key, const char *text,
                             bool was_quoted, const struct lq_entry *entry,
                             struct lq_arena *arena);

/* Whether a text begins or ends with a quotation mark of any kind. */
bool lq_has_quotes(const char *text);

/* Whether a routing key looks like a pattern for a topic exchange. */
bool lq_has_wildcard(const char *key);

#endif
