#include "plan/entries/list.h"

#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/model/names.h"

#include <string.h>

static bool is_json(const char *text)
{
    return *text == '[' || *text == '"';
}

struct lq_slice lq_list_text(struct lq_slice rest)
{
    const struct lq_slice value = lq_trimmed(rest.text, rest.length);
    bool in_string = false;

    for (size_t at = 0; at < rest.length; ++at) {
        const char byte = rest.text[at];

        if (in_string && byte == '\\') {
            ++at;
        } else if (byte == '"' && is_json(value.text)) {
            in_string = !in_string;
        } else if (!in_string && at > 0 && lq_is_blank(rest.text[at - 1]) &&
                   lq_ends_value(
                       (struct lq_slice){rest.text + at, rest.length - at})) {
            return lq_trimmed(rest.text, at);
        }
    }
    return value;
}

const json_t *lq_list_read(const char *text, struct lq_arena *arena)
{
    if (is_json(text)) {
        const char *const array =
            *text == '[' ? text : lq_format(arena, "[%s]", text);

        return lq_json_try(array, strlen(array), LQ_JSON_EXACT, arena);
    }
    json_t *const items = lq_json_keep(json_array(), arena);

    while (items && text && *text) {
        const char *const part = lq_next_part(&text, ",", arena);
        const struct lq_slice item = lq_trimmed(part, strlen(part));
        const char *const name = lq_strndup(arena, item.text, item.length);

        if (lq_identity_check(item.text, item.length) != LQ_IDENTITY_OK ||
            strpbrk(name, " \"';") || strchr("[$", *name)) {
            return NULL;
        }
        if (json_array_append_new(items, json_string(name)) != 0) {
            lq_arena_note(arena, LQ_NOMEM);
            return NULL;
        }
    }
    return items;
}
