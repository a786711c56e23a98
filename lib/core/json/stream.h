/* Parses a document with long arrays without holding all of it in memory. */
#ifndef LQ_JSON_STREAM_H
#define LQ_JSON_STREAM_H

#include "core/json/parse.h"
#include "lilyq.h"

/* An element of an outer array: the document itself, or one of its members. */
struct lq_json_element {
    json_t *value;   /* borrowed for the call, like the key */
    const char *key; /* of the array; NULL if the array is the document */
    size_t index;
};

/* Receives the elements in order. Any status but LQ_OK ends the parsing. */
struct lq_json_handler {
    enum lq_status (*handle)(void *data, const struct lq_json_element *element);
    void *data;
};

struct lq_json_stream;

/*
 * Begins a document, with the flags, limits and errors of lq_json_parse(). The
 * arena of `diags` owns the stream. NULL when out of memory.
 */
struct lq_json_stream *lq_json_stream_open(const char *file, unsigned flags,
                                           struct lq_json_handler handler,
                                           struct lq_diags *diags);

/* Adds text of any length. Text after a failure is ignored. */
void lq_json_stream_feed(struct lq_json_stream *stream, const char *text,
                         size_t length);

/* Returns a sink that feeds the stream and never fails. */
struct lilyq_sink lq_json_stream_sink(struct lq_json_stream *stream);

/*
 * Ends the document and stores it, with its outer arrays empty; the arena owns
 * it. Returns the status of lq_json_parse(), or that of the handler.
 */
enum lq_status lq_json_stream_close(struct lq_json_stream *stream,
                                    json_t **out) LQ_CHECK;

/* Streams a whole text, and returns the document; NULL after any failure. */
json_t *lq_json_stream_text(const struct lq_json_source *source, unsigned flags,
                            struct lq_json_handler handler,
                            struct lq_diags *diags);

#endif
