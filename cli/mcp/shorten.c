#include "shorten.h"

#include "core/base/text.h"
#include "core/json/dump.h"
#include "core/json/value.h"

#include <string.h>

size_t mcp_size(json_t *value, struct lq_arena *arena)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const size_t size =
        strlen(lq_json_print(json_incref(value), JSON_COMPACT, arena));

    lq_arena_release(arena, &mark);
    return size;
}

static json_t *cut_text(json_t *value, void *most)
{
    const char *const text = lq_json_as_text(value);
    size_t length = *(const size_t *)most;

    if (!text || json_string_length(value) <= length) {
        return json_incref(value);
    }
    while (length > 0 && ((unsigned char)text[length] & 0xC0U) == 0x80U) {
        --length; /* within a character */
    }
    return json_pack("s%+", text, length, "[truncated]");
}

json_t *mcp_cut_texts(json_t *value, size_t most)
{
    return value ? lq_json_map(value, cut_text, &most) : NULL;
}

bool mcp_mark_truncated(json_t *result, const char *member)
{
    json_t *const names = json_object_get(result, "truncated");

    if (lq_has_word(names, member)) {
        return true;
    }
    return (names ? json_array_append_new(names, json_string(member))
                  : json_object_set_new(result, "truncated",
                                        json_pack("[s]", member))) == 0;
}

/* The key of the largest member of an object; "" if it has none. */
static const char *largest_member(json_t *object, struct lq_arena *arena)
{
    const char *largest = "";
    size_t most = 0;
    const char *key = NULL;
    json_t *value = NULL;

    json_object_foreach(object, key, value)
    {
        const size_t size = mcp_size(value, arena);

        if (size > most) {
            most = size;
            largest = key;
        }
    }
    return largest;
}

/* A new reference to three quarters of a list or text; null for the rest. */
static json_t *shorter(json_t *value)
{
    const size_t count = json_array_size(value);

    if (json_is_string(value)) {
        return mcp_cut_texts(json_incref(value),
                             json_string_length(value) * 3 / 4);
    }
    for (size_t i = count; i > count * 3 / 4; --i) {
        json_array_remove(value, i - 1);
    }
    return count > 0 ? json_incref(value) : json_null();
}

bool mcp_shorten(json_t *result, struct lq_arena *arena)
{
    json_t *parent = result;
    const char *key = largest_member(parent, arena);

    if (lq_str_equal(key, "untrusted")) {
        parent = json_object_get(parent, key);
        key = largest_member(parent, arena);
    }
    return !arena->failed && mcp_mark_truncated(result, key) &&
           json_object_set_new(parent, key,
                               shorter(json_object_get(parent, key))) == 0;
}
