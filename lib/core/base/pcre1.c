#include "core/base/pcre1.h"

#include "core/base/buffer.h"

#include <stdbool.h>
#include <string.h>

/* Bytes of the element at `at`: an escape, \Q...\E, [:name:] or one byte. */
static size_t element_length(const char *at, bool in_class)
{
    const char *end = NULL;

    if (strncmp(at, "\\Q", 2) == 0) {
        end = strstr(at + 2, "\\E");
        return end ? (size_t)(end - at) + 2 : strlen(at);
    }
    if (*at == '\\' && at[1]) {
        return at[1] == 'c' && at[2] ? 3 : 2;
    }
    if (in_class && strncmp(at, "[:", 2) == 0) {
        end = at + 2 + strspn(at + 2, "^abcdefghijklmnopqrstuvwxyz");
        return strncmp(end, ":]", 2) == 0 ? (size_t)(end - at) + 2 : 1;
    }
    if (!in_class && *at == '[') {
        end = at + 1 + (at[1] == '^');
        return (size_t)(end - at) + (*end == ']');
    }
    return 1;
}

static bool is_escape(const char *at, size_t length, const char *letters)
{
    return *at == '\\' && length == 2 && strchr(letters, at[1]);
}

const char *lq_pattern_for_pcre2(const char *pattern, struct lq_arena *arena)
{
    struct lq_buffer text;
    const char *copied = pattern; /* up to here, `text` has it */
    bool in_class = false;
    size_t length = 0;

    lq_buffer_init(&text, arena);
    for (const char *at = pattern; *at; at += length) {
        length = element_length(at, in_class);
        if (is_escape(at, length, "ijmqyFIJMOTY") ||
            (in_class && is_escape(at, length, "ABCGKRXZz"))) {
            lq_buffer_add_bytes(&text, copied, (size_t)(at - copied));
            copied = at + 1;
        } else if (in_class && at[length] == '-' && at[length + 1] != ']' &&
                   (is_escape(at, length, "dDhHsSvVwW") ||
                    (*at == '[' && length > 1))) {
            lq_buffer_add_bytes(&text, copied, (size_t)(at - copied) + length);
            lq_buffer_add(&text, "\\");
            copied = at + length;
        }
        in_class = in_class ? *at != ']' : *at == '[';
    }
    if (copied == pattern) {
        return pattern;
    }
    lq_buffer_add(&text, copied);
    return lq_buffer_text(&text);
}
