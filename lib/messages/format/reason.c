#include "messages/format/reason.h"

#include "core/base/buffer.h"
#include "core/base/text.h"

#include <string.h>

#define PLACEHOLDER "<n>"
#define ELLIPSIS "..."
#define DIGITS "0123456789"
#define HEX DIGITS "abcdefABCDEF"
#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define JOINERS "-.,:+" /* within numbers, times and addresses */
#define UUID "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
#define HEX_LEAST 8     /* characters of a hexadecimal id without a digit */
#define RANDOM_LEAST 12 /* the same for letters of both cases */

static bool is_at(struct lq_bytes text, size_t index, const char *set)
{
    return index < text.length && text.at[index] && strchr(set, text.at[index]);
}

static size_t count_of(struct lq_bytes word, const char *set)
{
    size_t count = 0;

    for (size_t i = 0; i < word.length; ++i) {
        count += is_at(word, i, set);
    }
    return count;
}

static bool ends_with(struct lq_bytes word, const char *end)
{
    const size_t length = strlen(end);

    return word.length >= length &&
           memcmp(word.at + word.length - length, end, length) == 0;
}

/* The letters and digits from `start` on. */
static struct lq_bytes word_at(struct lq_bytes text, size_t start)
{
    size_t end = start;

    while (is_at(text, end, DIGITS LOWER UPPER)) {
        ++end;
    }
    return (struct lq_bytes){text.at + start, end - start};
}

static bool is_uuid_at(struct lq_bytes text, size_t start)
{
    size_t i = 0;

    while (UUID[i] && is_at(text, start + i, UUID[i] == '-' ? "-" : HEX)) {
        ++i;
    }
    return !UUID[i];
}

/* The length of the id or number at `start`, or 0. */
static size_t id_length(struct lq_bytes text, size_t start)
{
    const struct lq_bytes word = word_at(text, start);
    const bool is_hex =
        word.length >= HEX_LEAST && count_of(word, HEX) == word.length;
    /* such as the end of "cus_NffrFeUfNVqHib" */
    const bool is_random =
        word.length >= RANDOM_LEAST && start > 0 && text.at[start - 1] == '_' &&
        count_of(word, LOWER) > 0 && count_of(word, UPPER) * 4 > word.length;

    if (is_uuid_at(text, start)) {
        return strlen(UUID);
    }
    if (ends_with(word, "Error") || ends_with(word, "Exception")) {
        return 0;
    }
    return is_hex || is_random || count_of(word, DIGITS) > 0 ? word.length : 0;
}

/* The end of the joined ids from `start` on, such as "-1,024.5"; or `start`. */
static size_t skip_ids(struct lq_bytes text, size_t start)
{
    const bool has_sign = is_at(text, start, "-") &&
                          (start == 0 || is_at(text, start - 1, " =:(["));
    size_t next = start + has_sign;
    size_t length = id_length(text, next);
    size_t end = start;

    while (length > 0) {
        end = next + length;
        next = end + 1;
        length = is_at(text, end, JOINERS) ? id_length(text, next) : 0;
    }
    return end;
}

struct lq_bytes lq_reason_pattern(const struct lq_letter *letter,
                                  struct lq_arena *arena)
{
    const struct lq_bytes text = letter->reason;
    size_t end = 0;

    if (lq_bytes_equal(text, letter->code)) {
        return text;
    }
    struct lq_buffer pattern = {.arena = arena};
    for (size_t at = 0; at < text.length; at = end) {
        end = skip_ids(text, at);
        if (end > at) {
            lq_buffer_add(&pattern, PLACEHOLDER);
        } else {
            const size_t length = word_at(text, at).length;

            end += length > 0 ? length : 1;
            lq_buffer_add_bytes(&pattern, (const char *)text.at + at, end - at);
        }
    }
    return (struct lq_bytes){(const uint8_t *)lq_buffer_text(&pattern),
                             pattern.failed ? 0 : pattern.length};
}

static bool is_shown_as(struct lq_bytes text, const char *key,
                        struct lq_arena *arena)
{
    const char *const shown =
        lq_printable(arena, (const char *)text.at, text.length);
    const size_t length = strlen(key);
    const bool is_cut = ends_with(lq_bytes_of(key), ELLIPSIS) &&
                        lq_columns(key, length) == LQ_GROUP_KEY_COLUMNS;

    return is_cut ? strncmp(shown, key, length - strlen(ELLIPSIS)) == 0
                  : lq_str_equal(shown, key);
}

bool lq_reason_has_key(const struct lq_letter *letter, const char *key,
                       struct lq_arena *arena)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const bool found =
        letter->reason.length > 0 &&
        (is_shown_as(letter->reason, key, arena) ||
         (strstr(key, PLACEHOLDER) &&
          is_shown_as(lq_reason_pattern(letter, arena), key, arena)));

    lq_arena_release(arena, &mark);
    return found;
}
