/*
 * Checks the shape of a document. Unlike json_unpack(), it names the path of a
 * wrong value: "queues[3].durable: must be true or false, not 1".
 */
#ifndef LQ_JSON_CHECK_H
#define LQ_JSON_CHECK_H

#include "core/json/stream.h"

/* Only the first failure is reported; later calls return NULL or false. */
struct lq_json_check {
    struct lq_diags *diags;
    const char *file;      /* for the places of errors */
    enum lq_status status; /* LQ_OK until a check fails */
    json_t *document;
    /* If not NULL, this is checked instead of the document. */
    const struct lq_json_element *element;
};

/* Returns the status; LQ_NOMEM when the arena has failed. */
static inline enum lq_status lq_check_status(const struct lq_json_check *check)
{
    return lq_arena_status(check->diags->arena, check->status);
}

static inline bool lq_check_ok(const struct lq_json_check *check)
{
    return lq_check_status(check) == LQ_OK;
}

/* Returns a value as messages name it: 3, 'text', null, an array. */
const char *lq_json_describe(const json_t *value, struct lq_arena *arena);

/*
 * Returns the printable path of a value's member, or of the value if `key` is
 * NULL; "" for the document. It searches the document. jansson shares true,
 * false and null, so name these by their array or object: for an array, `key`
 * is the index in digits.
 */
const char *lq_check_path(const struct lq_json_check *check,
                          const json_t *value, const char *key);

/* Fails with "TEXT" at that path, or with "document TEXT" if `value` is NULL.
 */
void lq_check_fail(struct lq_json_check *check, const json_t *value,
                   const char *key, const char *text);

/* Fails at an object whose "name" another one has. */
void lq_check_fail_duplicate(struct lq_json_check *check, const json_t *object);

/*
 * Unless `good`, fails with "must be WANTED, not FOUND" at that path, or with
 * "must have 'KEY'". Returns lq_check_ok().
 */
bool lq_check_expect(struct lq_json_check *check, bool good,
                     const json_t *value, const char *key, const char *wanted);

/* Checks that the document or element is a JSON_OBJECT or a JSON_ARRAY. */
bool lq_check_type(struct lq_json_check *check, const json_t *value,
                   json_type type);

/* Returns a required member that is a JSON_OBJECT or a JSON_ARRAY. */
json_t *lq_check_typed(struct lq_json_check *check, const json_t *object,
                       const char *key, json_type type);

/* Returns the text of a required member. */
const char *lq_check_text(struct lq_json_check *check, const json_t *object,
                          const char *key);

/* The same, but `fallback` if it is missing or null, and after a failure. */
const char *lq_check_text_or(struct lq_json_check *check, const json_t *object,
                             const char *key, const char *fallback);

#endif
