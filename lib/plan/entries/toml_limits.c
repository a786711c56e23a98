#include "plan/entries/toml_limits.h"

#include <string.h>

enum toml_count { LINES, VALUES, DOTS, KEY_DOTS, DEPTH, COUNTS };

/* toml++ searches a list of all tables at each dot, and recurses to nest. */
static const struct {
    unsigned most;
    const char *what;
} limits[COUNTS] = {
    [LINES] = {1000000, "lines"},
    [VALUES] = {500000, "values"},
    [DOTS] = {100000, "dots and [[headers]] outside strings and comments"},
    [KEY_DOTS] = {32, "dots in a key"},
    [DEPTH] = {32, "levels of brackets"},
};

/* How often the first byte repeats, up to the 5 quotes that can end a string.
 */
static size_t count_quotes(const char *at, const char *end)
{
    size_t count = 1;

    while (count < 5 && at + count < end && at[count] == *at) {
        ++count;
    }
    return count;
}

/* The end of the string at `at`. A parser reads nothing after an invalid one.
 */
static const char *skip_string(const char *at, const char *end)
{
    const char quote = *at;
    const size_t width = count_quotes(at, end) >= 3 ? 3 : 1;

    for (at += width; at < end && (width == 3 || *at != '\n'); ++at) {
        if (*at == quote && count_quotes(at, end) >= width) {
            return at + (width == 3 ? count_quotes(at, end) : 1);
        }
        at += quote == '"' && *at == '\\' && at + 1 < end;
    }
    return at;
}

/* The end of the string, comment or single byte at `at`. */
static const char *skip_token(const char *at, const char *end)
{
    if (*at == '#') {
        const char *const newline = memchr(at, '\n', (size_t)(end - at));

        return newline ? newline : end;
    }
    return *at == '"' || *at == '\'' ? skip_string(at, end) : at + 1;
}

/* An estimate: each of "=,[{" counts as a value, and each "[[" as a dot. */
static void count_token(char first, char previous, unsigned counts[COUNTS])
{
    const bool opens = first == '[' || first == '{';
    const bool separates = first == '=' || first == ',';

    counts[VALUES] += opens || separates;
    counts[DOTS] += first == '.' || (first == '[' && previous == '[');
    counts[KEY_DOTS] =
        separates || first == '\n' ? 0 : counts[KEY_DOTS] + (first == '.');
    counts[DEPTH] += opens;
    counts[DEPTH] -= (first == ']' || first == '}') && counts[DEPTH] > 0;
}

bool lq_toml_fits(const char *file, const char *text, size_t length,
                  struct lq_diags *diags)
{
    const char *const end = text + length;
    unsigned counts[COUNTS] = {0};
    char previous = '\n';

    for (const char *at = text; at < end;) {
        const struct lq_place place = {.file = file, .line = counts[LINES] + 1};

        count_token(*at, previous, counts);
        previous = *at;
        for (const char *const next = skip_token(at, end); at < next; ++at) {
            counts[LINES] += *at == '\n';
        }
        for (size_t i = 0; i < COUNTS; ++i) {
            if (counts[i] > limits[i].most) {
                lq_error(diags, &place, "TOML must have at most %u %s",
                         limits[i].most, limits[i].what);
                return false;
            }
        }
    }
    return true;
}
