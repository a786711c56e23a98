/* Plain jansson judges the parsing layer, and that layer judges streams. */
#ifndef JUDGE_H
#define JUDGE_H

#include "core/json/dump.h"
#include "core/json/stream.h"

#include <stdbool.h>
#include <string.h>

#include <jansson.h>

#define JUDGE_FLAGS (JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_ANY)

/*
 * Whether jansson takes a text, without a byte order mark and NUL bytes, as it
 * was read: `node` is NULL for one that was refused. jansson refuses numbers
 * that its types do not hold, and does not get to what is behind them.
 */
static inline bool judge_agrees(const char *text, size_t length, json_t *node,
                                struct lq_arena *arena)
{
    json_error_t error;
    json_t *const wanted = json_loadb(text, length, JUDGE_FLAGS, &error);
    json_t *found = NULL;
    bool agrees = false;

    if (!wanted) {
        return !node || json_error_code(&error) == json_error_numeric_overflow;
    }
    if (node) {
        const char *const again = lq_json_canonical(node, arena);

        found = again ? json_loadb(again, strlen(again), JUDGE_FLAGS, &error)
                      : NULL;
        agrees = found && json_equal(wanted, found);
    }
    json_decref(found);
    json_decref(wanted);
    return agrees;
}

/* Collects elements in an object of arrays, by the keys of their arrays. */
static inline enum lq_status
judge_collect(void *lists, const struct lq_json_element *element)
{
    const char *const key = element->key ? element->key : "";
    json_t *list = NULL;

    if (element->index == 0 && json_object_set_new(lists, key, json_array())) {
        return LQ_NOMEM;
    }
    list = json_object_get(lists, key);
    if (json_array_size(list) != element->index) {
        return LQ_REFUSED;
    }
    return json_array_append(list, element->value) ? LQ_NOMEM : LQ_OK;
}

/*
 * Streams a text in pieces of a size and puts the document together again; NULL
 * if it is refused.
 */
static inline json_t *judge_stream(const struct lq_json_source *source,
                                   size_t size, struct lq_diags *diags)
{
    json_t *const lists = lq_json_keep(json_object(), diags->arena);
    struct lq_json_stream *const stream = lq_json_stream_open(
        source->file, LQ_JSON_EXACT,
        (struct lq_json_handler){judge_collect, lists}, diags);
    json_t *document = NULL;

    for (size_t at = 0; stream && at < source->length; at += size) {
        const size_t left = source->length - at;

        lq_json_stream_feed(stream, source->text + at,
                            left < size ? left : size);
    }
    if (!stream || lq_json_stream_close(stream, &document) != LQ_OK) {
        return NULL;
    }
    if (json_is_array(document) && json_object_size(lists) > 0) {
        return json_object_get(lists, "");
    }
    (void)json_object_update(document, lists);
    return document;
}

/* Returns a text with enough blanks at an offset to split a stream after it. */
static inline struct lq_json_source
judge_stretch(const struct lq_json_source *source, size_t at,
              struct lq_arena *arena)
{
    const size_t blanks = 20000;
    char *const text = lq_alloc(arena, source->length + blanks);

    memcpy(text, source->text, at);
    memset(text + at, ' ', blanks);
    memcpy(text + at + blanks, source->text + at, source->length - at);
    return (struct lq_json_source){source->file, text, source->length + blanks};
}

#endif
