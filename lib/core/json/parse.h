/*
 * Parses JSON with jansson, adding limits, error places, exact numbers and
 * safety when memory runs out. Changes none of jansson's global settings, which
 * belong to the host program.
 */
#ifndef LQ_JSON_PARSE_H
#define LQ_JSON_PARSE_H

#include "core/base/diag.h"
#include "core/json/value.h"

/* How deep arrays and objects may nest; one at this depth must be empty. */
#define LQ_JSON_DEPTH_MAX 2047

#define LQ_JSON_MAX_BYTES ((size_t)256 * 1024 * 1024)

/* The most values in memory at once. The largest plan has fewer. */
#define LQ_JSON_MAX_VALUES ((size_t)8000000)

enum lq_json_flag {
    /* An object may repeat a key; the last value counts. */
    LQ_JSON_DUPLICATES = 1,
    /* A number that is no int64 becomes an lq_json_literal(), not a real. */
    LQ_JSON_EXACT = 2,
    /*
     * U+0000 in a string is a NUL byte. By default it is the bytes C0 80, so
     * that strings which differ also differ as C strings. jansson takes
     * none in a key: that is an error, and by default becomes U+2400.
     */
    LQ_JSON_BINARY = 4,
    /* The text may contain passwords, so errors quote none of it. */
    LQ_JSON_SECRET = 8
};

/* A JSON text and its name in messages, printable; NULL: none. */
struct lq_json_source {
    const char *file;
    const char *text;
    size_t length;
};

/*
 * Parses one value, which a byte order mark may precede. The arena of `diags`
 * owns the result. An error has a line and a column, and quotes the text unless
 * `diags` hide a login. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_json_parse(const struct lq_json_source *source,
                             unsigned flags, struct lq_diags *diags,
                             json_t **out) LQ_CHECK;

/* The same without an error: NULL if it is not JSON or the arena has failed. */
json_t *lq_json_try(const char *text, size_t length, unsigned flags,
                    struct lq_arena *arena);

struct lq_span_tally;

/* A part of a document, completed to be a JSON text of its own. */
struct lq_json_fragment {
    const char *text;
    size_t length;
    size_t prefix;         /* bytes at the start that were added */
    struct lq_place place; /* of the first byte after them */
    /* Of the text, if it is known to end with its first value; else NULL. */
    const struct lq_span_tally *tally;
};

/* Like lq_json_parse(), but the caller owns the result. For json/stream.c. */
enum lq_status lq_json_parse_fragment(const struct lq_json_fragment *fragment,
                                      unsigned flags, struct lq_diags *diags,
                                      json_t **out) LQ_CHECK;

/* Returns where a byte of a fragment is in its document. */
struct lq_place lq_json_place(const struct lq_json_fragment *fragment,
                              const char *byte);

/* LQ_OK, or LQ_INVALID with an error for more than LQ_JSON_MAX_BYTES. */
enum lq_status lq_json_check_size(const char *file, size_t length,
                                  struct lq_diags *diags) LQ_CHECK;

#endif
