#include "plan/entries/spelling.h"

#include "core/base/ascii.h"
#include "core/base/text.h"

#include <string.h>

#define NO_BREAK_SPACE "\xc2\xa0"

static bool is_literal(const struct lq_key *key)
{
    return key->type == LQ_KEY_IDENTITY ||
           (key->type == LQ_KEY_TEXT && !key->is_quantity);
}

static char *lower(char *text)
{
    for (char *at = text; *at; ++at) {
        *at = lq_ascii_lower(*at);
    }
    return text;
}

static char *copy(struct lq_slice slice, char buffer[LQ_SPELLING_SIZE])
{
    memcpy(buffer, slice.text, slice.length);
    buffer[slice.length] = '\0';
    return buffer;
}

const char *lq_spelling_comment(const struct lq_key *key, const char *text)
{
    const char *const mark = is_literal(key) ? NULL : strpbrk(text, "#;");

    if (!mark || mark == text) {
        return NULL;
    }
    /* 1;000 is more likely a mistyped number than 1 and a comment */
    return !lq_is_blank(mark[-1]) && mark[1] >= '0' && mark[1] <= '9' ? NULL
                                                                      : mark;
}

static bool cut_suffix(struct lq_slice *slice, const char *suffix)
{
    const size_t length = strlen(suffix);

    if (slice->length < length ||
        memcmp(slice->text + slice->length - length, suffix, length) != 0) {
        return false;
    }
    slice->length -= length;
    return true;
}

static struct lq_slice trim(struct lq_slice slice)
{
    static const char *const blanks[] = {" ", "\t", NO_BREAK_SPACE};
    size_t i = 0;

    while (i < LQ_COUNT_OF(blanks)) {
        i = lq_cut_prefix(&slice, blanks[i]) || cut_suffix(&slice, blanks[i])
                ? 0
                : i + 1;
    }
    return slice;
}

static struct lq_slice unquote(struct lq_slice slice)
{
    static const char *const pairs[][2] = {
        {"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}, {"„", "“"}};

    for (size_t i = 0; i < LQ_COUNT_OF(pairs); ++i) {
        struct lq_slice inner = slice;

        if (lq_cut_prefix(&inner, pairs[i][0]) &&
            cut_suffix(&inner, pairs[i][1])) {
            return inner;
        }
    }
    return slice;
}

/* The switches of [broker] are choices that keep "yes" and "no" as written. */
static const char *canonical_word(const struct lq_key *key, const char *word)
{
    const bool is_bool = key->type == LQ_KEY_BOOL;

    if (lq_str_equal(word, "yes") || lq_str_equal(word, "on")) {
        return is_bool ? "true" : "yes";
    }
    if (lq_str_equal(word, "no") || lq_str_equal(word, "off")) {
        return is_bool ? "false" : "no";
    }
    return word;
}

/* A ratio is below 1, so its comma cannot separate thousands. */
static const char *canonical_ratio(char *number)
{
    char *const comma = strchr(number, ',');

    if (comma) {
        *comma = '.';
    }
    if (*number == '.') {
        memmove(number + 1, number, strlen(number) + 1);
        *number = '0';
    }
    return number;
}

const char *lq_spelling_canonical(const struct lq_key *key, const char *text,
                                  char buffer[LQ_SPELLING_SIZE])
{
    const char *const comment = lq_spelling_comment(key, text);
    const struct lq_slice value = {text, comment ? (size_t)(comment - text)
                                                 : strlen(text)};

    if (is_literal(key) || value.length > LQ_LINE_MAX_BYTES) {
        return text;
    }
    copy(trim(unquote(trim(value))), buffer);
    if (key->type == LQ_KEY_INTEGER || key->is_quantity) {
        return buffer;
    }
    return key->type == LQ_KEY_RATIO ? canonical_ratio(buffer)
                                     : canonical_word(key, lower(buffer));
}

const char *lq_spelling_key(const char *name, char buffer[LQ_SPELLING_SIZE])
{
    const struct lq_slice slice = {name, strnlen(name, LQ_LINE_MAX_BYTES)};

    return lower(copy(trim(slice), buffer));
}
