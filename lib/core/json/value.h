/* Conversions between jansson's values and lilyq's texts and numbers. */
#ifndef LQ_JSON_VALUE_H
#define LQ_JSON_VALUE_H

#include "core/base/arena.h"

#include <jansson.h>
#include <stdint.h>

/*
 * Passes a reference to the arena, which releases it with its memory. Returns
 * `value`, or NULL when out of memory. A NULL value, as from a json_pack() that
 * failed, marks the arena as out of memory.
 */
json_t *lq_json_keep(json_t *value, struct lq_arena *arena);

/*
 * Sets a member and returns the object; takes both references. If either is
 * NULL or memory runs out, releases both and returns NULL, so that a series of
 * calls needs one check.
 */
json_t *lq_json_with(json_t *object, const char *key, json_t *value);

/*
 * Returns a new string, or null for NULL. Unlike json_string() it accepts any
 * bytes: C0 80 becomes U+0000, and other invalid UTF-8 becomes \xNN. Like all
 * constructors here, it returns NULL when out of memory.
 */
json_t *lq_json_string(const char *text);

/*
 * Returns a new literal: a JSON number that keeps its spelling, such as
 * 18446744073709551615, 12300e-2 or -0. jansson has no such type and sees a
 * string that is not UTF-8. Where literals can occur, use lq_json_type(),
 * lq_json_as_text() and lq_json_dump() instead of jansson's equivalents.
 */
json_t *lq_json_literal(const char *digits, size_t length);

/* Returns a new integer, or a literal above INT64_MAX. */
json_t *lq_json_unsigned(uint64_t number);

/* Like json_typeof(), but a literal is JSON_REAL. */
json_type lq_json_type(const json_t *value);

/* Returns the text of a string; NULL for anything else, NULL included. */
const char *lq_json_as_text(const json_t *value);

/* Returns the spelling of a literal; NULL for anything else. */
const char *lq_json_as_literal(const json_t *value);

/* Returns an integer or a literal as text; NULL for anything else. */
const char *lq_json_as_digits(const json_t *value, struct lq_arena *arena);

/* Stores an integer from 0 to UINT64_MAX; false for anything else. */
bool lq_json_as_count(const json_t *value, uint64_t *out);

/* Returns a member; NULL if it is missing or null, or without an object. */
json_t *lq_json_optional(const json_t *object, const char *key);

/* Returns the text of a member that is a string, otherwise `fallback`. */
const char *lq_json_get_text(const json_t *object, const char *key,
                             const char *fallback);

/* Whether a JSON array has that string. */
bool lq_has_word(const json_t *list, const char *word);

/*
 * Replaces each scalar in a value by the new reference that `map` returns for
 * it. Takes the reference to `value` and returns the result; NULL if `map`
 * does.
 */
json_t *lq_json_map(json_t *value, json_t *(*map)(json_t *scalar, void *data),
                    void *data);

/* Whether a member is this text; a member that is no text counts as "". */
bool lq_json_text_is(const json_t *object, const char *key, const char *text);

#endif
