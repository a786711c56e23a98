/* Calls jansson's parser so that a failed allocation is always reported. */
#ifndef LQ_JSON_GUARD_H
#define LQ_JSON_GUARD_H

#include "core/base/status.h"

#include <jansson.h>
#include <stdbool.h>

/* The text of one value, with nothing after it. */
struct lq_json_input {
    const char *text;
    size_t length;
    size_t longest; /* no token has more bytes */
    bool unclosed;  /* the text ends within an array or object */
};

/*
 * Like json_loadb() with JSON_DECODE_ANY. LQ_OK, LQ_NOMEM, or LQ_INVALID with
 * the text, code and position in `error`.
 */
enum lq_status lq_json_load_guarded(const struct lq_json_input *input,
                                    size_t flags, json_error_t *error,
                                    json_t **out) LQ_CHECK;

#endif
