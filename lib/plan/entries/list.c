#include "plan/entries/list.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/model/names.h"
#include "plan/entries/notation.h"

#include <string.h>

static bool is_json(const char *text)
{
    return *text == '[' || *text == '"';
}

static bool has_final_comma(const char *text)
{
    return lq_ascii_has_suffix(text, ",");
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
        const size_t length = strlen(text) - has_final_comma(text);
        const char *const array =
            *text == '[' ? text : lq_format(arena, "[%.*s]", (int)length, text);

        return lq_json_try(array, strlen(array), LQ_JSON_EXACT, arena);
    }
    json_t *const items = lq_json_keep(json_array(), arena);

    while (items && text && *text) {
        const char *const part = lq_next_part(&text, ",", arena);
        const struct lq_slice item = lq_trimmed(part, strlen(part));
        const char *const name = lq_strndup(arena, item.text, item.length);

        if (lq_identity_check(item.text, item.length) != LQ_IDENTITY_OK ||
            strpbrk(name, " \"';") || strchr("[$", *name) ||
            lq_has_quotes(name)) {
            return NULL;
        }
        if (json_array_append_new(items, json_string(name)) != 0) {
            lq_arena_note(arena, LQ_NOMEM);
            return NULL;
        }
    }
    return items;
}

/*
 * Whether a comment begins with a pattern, such as "#.refund". A '#' alone also
 * frames comments, so it counts only if it `continues` a list.
 */
static bool reads_as_pattern(const struct lq_line *line, bool continues)
{
    struct lq_slice rest =
        lq_list_text((struct lq_slice){line->text, line->length});

    if (!lq_cut_prefix(&rest, "#")) {
        return false;
    }
    if (lq_cut_prefix(&rest, ".")) {
        return rest.length > 0 && *rest.text != '.' && !lq_is_blank(*rest.text);
    }
    rest = lq_trimmed(rest.text, rest.length);
    return rest.length > 0 ? *rest.text == ',' : continues;
}

const char *lq_list_ambiguity(const char *text, const struct lq_line *line,
                              struct lq_lines later, struct lq_arena *arena)
{
    const json_t *const items = *text == '"' ? lq_list_read(text, arena) : NULL;
    struct lq_line next;

    if (json_array_size(items) == 1 &&
        memchr(text, ',', strlen(text) - has_final_comma(text))) {
        return "has one pair of quotes round a text with a comma: write each "
               "item by itself, as in \"a\", \"b\"; for one item with a comma, "
               "write [\"a,b\"]";
    }
    while (lq_lines_next(&later, &next) &&
           (next.length == 0 || lq_line_is_comment(&next))) {
        if (reads_as_pattern(&next, has_final_comma(text) &&
                                        next.number == line->number + 1)) {
            return lq_format(
                arena,
                "must be on one line, but line %u reads as a further pattern: "
                "move it into the list, or begin that comment with ';'",
                next.number);
        }
    }
    return NULL;
}
