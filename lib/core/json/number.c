#include "core/json/number.h"

#include "core/base/text.h"
#include "core/json/span.h"

#include <float.h>
#include <stdio.h>

/* Moves past digits; false if there are none. */
static bool skip_digits(const char **at, const char *end)
{
    const char *const start = *at;

    while (*at < end && **at >= '0' && **at <= '9') {
        ++*at;
    }
    return *at > start;
}

/* Moves past one byte if it is in the set. */
static bool skip_one(const char **at, const char *end, const char *set)
{
    const bool found = *at < end && strchr(set, **at);

    *at += found;
    return found;
}

static bool is_well_formed(const char *at, const char *end)
{
    skip_one(&at, end, "-");
    if ((!skip_one(&at, end, "0") && !skip_digits(&at, end)) ||
        (skip_one(&at, end, ".") && !skip_digits(&at, end))) {
        return false;
    }
    if (skip_one(&at, end, "eE")) {
        skip_one(&at, end, "+-");
        return skip_digits(&at, end) && at == end;
    }
    return at == end;
}

void lq_numbers_replace(const char *text, const char *end,
                        struct lq_buffer *out)
{
    const char *copied = text;

    for (const char *at = text, *next = NULL; at < end; at = next) {
        char digits[24];

        next = lq_span_end(at, end);
        if (!lq_number_needs_placeholder(at, next)) {
            continue;
        }
        snprintf(digits, sizeof(digits), "%lld", LQ_PLACEHOLDER + (at - text));
        if (!is_well_formed(at, next)) {
            digits[0] = '?';
        }
        lq_buffer_add_bytes(out, copied, (size_t)(at - copied));
        lq_buffer_add(out, digits);
        copied = next;
    }
    lq_buffer_add_bytes(out, copied, (size_t)(end - copied));
}

/* Returns a new reference to the value that stands for a literal. */
static json_t *convert(json_t *literal, bool exact)
{
    const char *const text = lq_json_as_literal(literal);
    const bool minus = *text == '-';
    uint64_t size = 0;
    double real = 0;

    if (lq_parse_u64(text + minus, &size) == LQ_NUMBER_OK && size > 0 &&
        size - minus <= INT64_MAX) {
        return json_integer(minus ? -(json_int_t)(size - 1) - 1
                                  : (json_int_t)size);
    }
    if (exact) {
        return json_incref(literal);
    }
    if (lq_parse_double(text, &real) != LQ_NUMBER_OK) {
        real = minus ? -DBL_MAX : DBL_MAX;
    }
    return json_real(real);
}

json_t *lq_number_restore(const char *at, const char *end, bool exact)
{
    json_t *const literal = lq_json_literal(at, (size_t)(end - at));
    json_t *const value = literal ? convert(literal, exact) : NULL;

    json_decref(literal);
    return value;
}
