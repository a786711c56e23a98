#include "core/json/dump.h"

#include "core/base/text.h"
#include "core/json/span.h"

#include <stdio.h>
#include <stdlib.h>

/* jansson's output, on the stack if it is short. */
struct dumped_text {
    char *bytes;
    size_t length;
    size_t capacity;
    bool failed; /* jansson ignores a failure while it writes a key */
    char first[4096];
};

static void free_text(struct dumped_text *text)
{
    if (text->bytes != text->first) {
        free(text->bytes);
    }
}

/* Not inlined, so that collect(), called for every token, stays cheap. */
__attribute__((noinline)) static int
grow_and_collect(const char *bytes, size_t length, struct dumped_text *text)
{
    const size_t capacity = 2 * text->capacity + length;
    char *const larger = malloc(capacity);

    if (!larger) {
        text->failed = true;
        return -1;
    }
    memcpy(larger, text->bytes, text->length);
    memcpy(larger + text->length, bytes, length);
    free_text(text);
    text->bytes = larger;
    text->length += length;
    text->capacity = capacity;
    return 0;
}

static int collect(const char *bytes, size_t length, void *data)
{
    struct dumped_text *const text = data;
    char *const to = text->bytes + text->length;

    if (text->length + length >= text->capacity) {
        return grow_and_collect(bytes, length, text);
    }
    text->length += length;
    if (length == 1) {
        *to = *bytes;
    } else {
        memcpy(to, bytes, length);
    }
    return 0;
}

/* False when out of memory, or if a string is not UTF-8, as a literal is not.
 */
static bool serialize(const json_t *value, size_t flags,
                      struct dumped_text *out)
{
    out->length = 0;
    if (!value ||
        json_dump_callback(value, collect, out, flags | JSON_ENCODE_ANY)) {
        return false;
    }
    out->bytes[out->length] = '\0';
    return !out->failed;
}

/* Appends JSON text, escaping the characters that do not show. */
static void add_escaped(struct lq_buffer *buffer, const char *text,
                        const char *end)
{
    const char *at = text;

    while ((at += lq_ascii_length(at, (size_t)(end - at))) < end) {
        uint32_t code = 0;
        const size_t step = lq_utf8_decode(at, (size_t)(end - at), &code);
        char escape[LQ_ESCAPE_BYTES];

        if (!lq_is_shown(code)) {
            lq_buffer_add_bytes(buffer, text, (size_t)(at - text));
            lq_buffer_add_bytes(buffer, escape, lq_json_escape(code, escape));
            text = at + step;
        }
        at += step;
    }
    lq_buffer_add_bytes(buffer, text, (size_t)(end - text));
}

/* Returns a scalar that jansson can write; `numbers` gets what it replaces. */
static json_t *make_writable(json_t *value, void *numbers)
{
    const char *const text = lq_json_as_text(value);
    const json_int_t index = (json_int_t)json_array_size(numbers);

    if (lq_json_as_literal(value) ||
        json_integer_value(value) >= LQ_PLACEHOLDER) {
        return json_array_append(numbers, value)
                   ? NULL
                   : json_integer(LQ_PLACEHOLDER + index);
    }
    return text && !lq_utf8_valid(text, json_string_length(value))
               ? lq_json_string(text)
               : json_incref(value);
}

/* Appends JSON text with the numbers in place of their placeholders. */
static void add_restored(struct lq_buffer *buffer,
                         const struct dumped_text *text, const json_t *numbers)
{
    const char *const end = text->bytes + text->length;
    const char *copied = text->bytes;

    for (const char *at = copied; at < end; at = lq_span_end(at, end)) {
        const long long number = *at == '1' ? strtoll(at, NULL, 10) : 0;

        if (number >= LQ_PLACEHOLDER) {
            const json_t *const value =
                json_array_get(numbers, (size_t)(number - LQ_PLACEHOLDER));

            add_escaped(buffer, copied, at);
            lq_buffer_add(buffer, lq_json_as_digits(value, buffer->arena));
            copied = at + LQ_PLACEHOLDER_DIGITS;
        }
    }
    add_escaped(buffer, copied, end);
}

/* The slow way, for a value with literals or with C0 80 in a string. */
static bool dump_copy(struct lq_buffer *buffer, const json_t *value,
                      size_t flags, struct dumped_text *text)
{
    json_t *const numbers = json_array();
    json_t *const copy =
        lq_json_map(json_deep_copy(value), make_writable, numbers);
    const bool good = serialize(copy, flags, text);

    if (good) {
        add_restored(buffer, text, numbers);
    }
    json_decref(copy);
    json_decref(numbers);
    return good;
}

void lq_json_dump(struct lq_buffer *buffer, const json_t *value, size_t flags)
{
    struct dumped_text text;

    text.bytes = text.first;
    text.capacity = sizeof(text.first);
    text.failed = false;
    if (serialize(value, flags, &text)) {
        add_escaped(buffer, text.bytes, text.bytes + text.length);
    } else if (!dump_copy(buffer, value, flags, &text)) {
        lq_arena_note(buffer->arena, LQ_NOMEM);
    }
    if (buffer->arena->failed) {
        buffer->failed = true;
        buffer->length = 0;
    }
    free_text(&text);
}

void lq_json_dump_line(struct lq_buffer *buffer, json_t *value)
{
    lq_json_dump(buffer, value, JSON_COMPACT);
    lq_buffer_add(buffer, "\n");
    json_decref(value);
}

static const char *text_of(const json_t *value, size_t flags,
                           struct lq_arena *arena)
{
    struct lq_buffer buffer = {.arena = arena};

    lq_json_dump(&buffer, value, flags);
    return lq_buffer_text(&buffer);
}

const char *lq_json_print(json_t *value, size_t flags, struct lq_arena *arena)
{
    const char *const text = text_of(value, flags, arena);

    json_decref(value);
    return text;
}

const char *lq_json_canonical(const json_t *value, struct lq_arena *arena)
{
    return text_of(value, JSON_COMPACT | JSON_SORT_KEYS, arena);
}
