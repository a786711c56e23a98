#include "plan/entries/notation.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define IDEOGRAPHIC_SPACE 0x3000U

static bool has_quotes(const char *text)
{
    static const char *const quotes[] = {"\"", "'", "`", "“", "”",
                                         "„",  "‘", "’", "«", "»"};

    for (size_t i = 0; i < LQ_COUNT_OF(quotes); ++i) {
        if (lq_has_prefix(text, quotes[i]) ||
            lq_ascii_has_suffix(text, quotes[i])) {
            return true;
        }
    }
    return false;
}

/* The first character that is invisible or looks like a space, or 0. */
static uint32_t find_invisible(const char *text)
{
    const char *const end = text + strlen(text);
    uint32_t code = 0;

    for (size_t step = 1; text < end && step > 0; text += step) {
        step = lq_utf8_decode(text, (size_t)(end - text), &code);
        if (step > 0 && (!lq_is_shown(code) || code == IDEOGRAPHIC_SPACE)) {
            return code;
        }
    }
    return 0;
}

static bool has_wildcard(const char *key)
{
    return strchr(key, '*') || lq_str_equal(key, "#") ||
           lq_has_prefix(key, "#.") || strstr(key, ".#.") ||
           lq_ascii_has_suffix(key, ".#");
}

static bool is_list(const char *text)
{
    const char *const dot = strchr(text, '.');
    const char *const space = dot ? strchr(dot, ' ') : NULL;
    const char *const separator = strpbrk(text, ",|");

    /* "a.b a.c", but not "new orders" */
    return (separator && !ispunct((unsigned char)separator[1])) ||
           (space && strchr(space, '.')) ||
           (*text == '[' && lq_ascii_has_suffix(text, "]"));
}

/* What to say after a name that seems to have a comment, or NULL. */
static const char *find_comment(const char *text)
{
    if (strstr(text, " #") || strstr(text, "# ")) {
        return ": '#' starts no comment here; put the comment on a line of "
               "its own";
    }
    if (strstr(text, " //") || strstr(text, "// ")) {
        return ": '//' starts no comment; in INI, write ' #'";
    }
    return strchr(text, ';') ? ": ';' starts a comment only in INI, after a "
                               "space; add the space, or leave the comment out"
                             : NULL;
}

const char *lq_find_notation(const struct lq_key *key, const char *text,
                             bool was_quoted, struct lq_arena *arena)
{
    const bool is_setting = key->section == LQ_SECTION_BROKER;
    const bool is_binding_key = key == lq_key_of(LQ_ROUTING_KEY) ||
                                key == lq_key_of(LQ_DEAD_LETTER_ROUTING_KEY);
    const char *const comment = was_quoted ? NULL : find_comment(text);
    const uint32_t invisible = find_invisible(text);

    if (has_quotes(text)) {
        return ", quotes included; write one name, without them";
    }
    if (comment) {
        return comment;
    }
    if (invisible) {
        return lq_format(arena,
                         ", with the invisible character U+%04" PRIX32
                         "; type the name again",
                         invisible);
    }
    if (strstr(text, "${") || lq_has_template(text)) {
        return lq_format(arena, ": %s is not replaced; %s",
                         strstr(text, "${") ? "'${...}'"
                                            : "a template or variable",
                         is_setting ? "write the name itself, or ${env:NAME}"
                                    : "write the name itself, or fill in the "
                                      "file before lilyq reads it");
    }
    if (is_list(text)) {
        return is_setting ? ": this is one name, not a list; write one of them"
                          : ": this is one name, not a list; write an entry "
                            "for each";
    }
    return is_binding_key && has_wildcard(text)
               ? ": a direct exchange has no wildcards; write an entry for "
                 "each exact key, or use a definitions file"
               : NULL;
}
