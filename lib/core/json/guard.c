/*
 * jansson 2.14 ignores a failure to grow its token buffer: it drops a byte and
 * reports success, or reads past the buffer if that byte was a closing quote.
 * An allocator of our own could notice, but would be the host program's too.
 *
 * So jansson is given ["    ",VALUE]. The padding grows the buffer, which
 * doubles and never shrinks, until every token of VALUE fits. If that fails,
 * the input ends inside the padding, where it does no harm.
 */
#include "core/json/guard.h"

#include <errno.h>
#include <string.h>

/* jansson reads up to one character beyond a token, and adds a NUL. */
#define TOKEN_SLACK 8

enum { BEFORE_PADDING, PADDING, AFTER_PADDING, VALUE, AFTER_VALUE, PART_COUNT };

struct padded_input {
    struct {
        const char *text; /* NULL: blanks */
        size_t length;
    } parts[PART_COUNT];
    size_t part;
    size_t offset; /* in that part */
};

static size_t supply(void *buffer, size_t size, void *data)
{
    struct padded_input *const input = data;

    if (input->part == PART_COUNT ||
        (input->part <= AFTER_PADDING && errno == ENOMEM)) {
        return 0;
    }
    const size_t left = input->parts[input->part].length - input->offset;
    size = size < left ? size : left;
    if (input->part == PADDING) {
        memset(buffer, ' ', size);
    } else {
        memcpy(buffer, input->parts[input->part].text + input->offset, size);
    }
    input->offset = size == left ? 0 : input->offset + size;
    input->part += size == left;
    return size;
}

/* A power of two: the buffer has just doubled when the closing quote comes. */
static size_t padding_for(size_t longest)
{
    size_t padding = 16;

    while (2 * padding < longest + TOKEN_SLACK) {
        padding *= 2;
    }
    return padding;
}

enum lq_status lq_json_load_guarded(const struct lq_json_input *input,
                                    size_t flags, json_error_t *error,
                                    json_t **out)
{
    const size_t padding = padding_for(input->longest);
    struct padded_input padded = {.parts = {{"[\"", 2},
                                            {NULL, padding},
                                            {"\",", 2},
                                            {input->text, input->length},
                                            {"]", !input->unclosed}}};

    errno = 0;
    json_t *const pair = json_load_callback(supply, &padded, flags, error);
    *out = json_incref(json_array_get(pair, 1));
    json_decref(pair);
    if (*out) {
        return LQ_OK;
    }
    /* jansson reports a failed allocation as a syntax error, or without text */
    if (errno == ENOMEM || !error->text[0] || padded.part < VALUE) {
        return LQ_NOMEM;
    }
    error->position -= (int)(padding + strlen("[\"\","));
    return LQ_INVALID;
}
