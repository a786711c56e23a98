/*
 * Steps through JSON text without decoding or validating it, to find places:
 * where to split a document, where an error is, where a number is spelled.
 * Private to json/.
 */
#ifndef LQ_JSON_SPAN_H
#define LQ_JSON_SPAN_H

#include <stdbool.h>
#include <string.h>

/*
 * A number that jansson would alter passes through it as this integer plus an
 * index. So does every integer with as many digits, which avoids confusion.
 */
#define LQ_PLACEHOLDER 1000000000000000000LL
#define LQ_PLACEHOLDER_DIGITS 19

enum lq_span {
    LQ_SPAN_WORD, /* a run of other bytes: a number, true, nonsense */
    LQ_SPAN_STRING,
    LQ_SPAN_BLANK,
    LQ_SPAN_COLON,
    LQ_SPAN_COMMA,
    LQ_SPAN_OPEN,
    LQ_SPAN_CLOSE
};

/* Returns the kind of span that begins with a byte. */
static inline enum lq_span lq_span_kind(char first)
{
    static const unsigned char kinds[256] = {
        ['"'] = LQ_SPAN_STRING, [' '] = LQ_SPAN_BLANK,  ['\t'] = LQ_SPAN_BLANK,
        ['\r'] = LQ_SPAN_BLANK, ['\n'] = LQ_SPAN_BLANK, [':'] = LQ_SPAN_COLON,
        [','] = LQ_SPAN_COMMA,  ['['] = LQ_SPAN_OPEN,   ['{'] = LQ_SPAN_OPEN,
        [']'] = LQ_SPAN_CLOSE,  ['}'] = LQ_SPAN_CLOSE};

    return (enum lq_span)kinds[(unsigned char)first];
}

/* Returns the end of the string whose opening quote is at `at`, or `end`. */
static inline const char *lq_span_string_end(const char *at, const char *end)
{
    while ((at = memchr(at + 1, '"', (size_t)(end - at - 1)))) {
        const char *escapes = at;

        while (escapes[-1] == '\\') {
            --escapes;
        }
        if ((at - escapes) % 2 == 0) {
            return at + 1;
        }
    }
    return end;
}

/* Returns the end of the span that begins at `at`, which is before `end`. */
static inline const char *lq_span_end(const char *at, const char *end)
{
    if (*at == '"') {
        return lq_span_string_end(at, end);
    }
    if (lq_span_kind(*at++) == LQ_SPAN_WORD) {
        while (at < end && lq_span_kind(*at) == LQ_SPAN_WORD) {
            ++at;
        }
    }
    return at;
}

#endif
