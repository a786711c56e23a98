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

/* Whether a span is like a number, but not a short, plain integer. */
static inline bool lq_number_needs_placeholder(const char *at, const char *end)
{
    const char *const digits = at + (*at == '-');
    const char *rest = digits;

    while (rest < end && *rest >= '0' && *rest <= '9') {
        ++rest;
    }
    return rest > digits &&
           (rest < end || end - digits >= LQ_PLACEHOLDER_DIGITS ||
            (*at == '-' && *digits == '0'));
}

/* What parsing a text will take. */
struct lq_span_tally {
    size_t longest; /* bytes of the longest token */
    size_t values;  /* at most */
    size_t placeholders;
    int depth; /* at the end */
};

/* Skips one space, as follows most commas and colons. */
static inline const char *lq_span_skip_space(const char *at, const char *end)
{
    return at < end && *at == ' ' ? at + 1 : at;
}

/* Adds the span that begins at `at` to a tally; returns where to continue. */
static inline const char *lq_span_count(struct lq_span_tally *tally,
                                        const char *at, const char *end)
{
    const char *next = at + 1;

    switch (lq_span_kind(*at)) {
    case LQ_SPAN_COMMA:
        ++tally->values;
        return lq_span_skip_space(next, end);
    case LQ_SPAN_BLANK:
    case LQ_SPAN_COLON:
        return lq_span_skip_space(next, end);
    case LQ_SPAN_OPEN:
        ++tally->values;
        ++tally->depth;
        return next;
    case LQ_SPAN_CLOSE:
        --tally->depth;
        return next;
    case LQ_SPAN_STRING:
        next = lq_span_string_end(at, end);
        break;
    case LQ_SPAN_WORD:
        next = lq_span_end(at, end);
        tally->placeholders += lq_number_needs_placeholder(at, next);
        break;
    }
    if ((size_t)(next - at) > tally->longest) {
        tally->longest = (size_t)(next - at);
    }
    return next;
}

#endif
