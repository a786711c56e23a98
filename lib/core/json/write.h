#ifndef LQ_JSON_WRITE_H
#define LQ_JSON_WRITE_H

#include "core/base/buffer.h"
#include "core/base/writer.h"
#include "core/json/dump.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stdint.h>

/* How many objects and arrays may be open in one line; more are LQ_NOMEM. */
#define LQ_JSON_LINE_DEPTH 16

/* An object or array that is being filled. */
struct lq_json_level {
    json_t *value;
    void *stale; /* iterator: the members from here on are the last line's */
};

/*
 * Streams a JSON document, so that its size costs no memory. The document is
 * one object with a line for each member, and a line for each element of an
 * array begun with lq_json_lines_begin(), or each member of an object begun
 * with lq_json_members_begin(). The value of a line is a json_t, which
 * lq_json_dump() writes once it is complete.
 *
 * `key` is UTF-8, or NULL for an element of an array. Texts are converted by
 * lq_json_string(). lq_json_end() must be called, and reports any failure.
 */
struct lq_json {
    struct lq_writer writer;
    struct lq_arena arena; /* of `line` */
    struct lq_buffer line;
    json_t *root; /* of the current line, or else of the last one */
    struct lq_json_level open[LQ_JSON_LINE_DEPTH];
    unsigned depth; /* how many are open */
    bool first;     /* no line was written yet at this indentation */
    bool indented;  /* lines are within a member of the document */
};

void lq_json_begin(struct lq_json *json, const struct lilyq_sink *sink);

/* The same with the members "format" and "format_version", which is 1. */
void lq_json_begin_format(struct lq_json *json, const struct lilyq_sink *sink,
                          const char *format);

/* Ends the document: LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM. */
enum lq_status lq_json_end(struct lq_json *json) LQ_CHECK;

/* An array as member of the document. */
void lq_json_lines_begin(struct lq_json *json, const char *key);
void lq_json_lines_end(struct lq_json *json);

/* An object as member of the document. */
void lq_json_members_begin(struct lq_json *json, const char *key);
void lq_json_members_end(struct lq_json *json);

void lq_json_object_begin(struct lq_json *json, const char *key);
void lq_json_object_end(struct lq_json *json);

void lq_json_array_begin(struct lq_json *json, const char *key);
void lq_json_array_end(struct lq_json *json);

/* Adds any value and takes the reference; NULL counts as out of memory. */
void lq_json_value(struct lq_json *json, const char *key, json_t *value);

/* null for a NULL text. */
void lq_json_text(struct lq_json *json, const char *key, const char *text);
void lq_json_integer(struct lq_json *json, const char *key, int64_t number);
void lq_json_count(struct lq_json *json, const char *key, uint64_t number);
/* Adds a number as it is spelled, such as "0.25". */
void lq_json_number(struct lq_json *json, const char *key, const char *digits);

void lq_json_bool(struct lq_json *json, const char *key, bool value);
void lq_json_null(struct lq_json *json, const char *key);

/* null for a count of 0. */
void lq_json_count_or_null(struct lq_json *json, const char *key,
                           uint64_t number);

#endif
