/*
 * Serializes values with jansson. In addition, literals keep their spelling,
 * and characters for which lq_is_shown() is false are escaped, so that no name
 * can control the terminal that shows it.
 */
#ifndef LQ_JSON_DUMP_H
#define LQ_JSON_DUMP_H

#include "core/base/buffer.h"
#include "core/json/value.h"

/*
 * Appends a value of any type; `flags` are those of json_dumps(). A NULL value
 * counts as a lack of memory, which the buffer and its arena remember.
 */
void lq_json_dump(struct lq_buffer *buffer, const json_t *value, size_t flags);

/* Appends a compact value and a newline. Takes the reference. */
void lq_json_dump_line(struct lq_buffer *buffer, json_t *value);

/* Returns a value as text; "" when out of memory. Takes the reference. */
const char *lq_json_print(json_t *value, size_t flags, struct lq_arena *arena);

/*
 * Returns a value as compact text with sorted keys: equal values have equal
 * texts, as long as their numbers are spelled alike.
 */
const char *lq_json_canonical(const json_t *value, struct lq_arena *arena);

#endif
