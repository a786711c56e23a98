#include "plan/entries/notation.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define IDEOGRAPHIC_SPACE 0x3000U

bool lq_has_quotes(const char *text)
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

bool lq_has_wildcard(const char *key)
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

/* The keys in a text that is_list(), as 'routing_keys' takes them. */
static const char *as_routing_keys(const char *text, struct lq_arena *arena)
{
    const char *keys = "";

    while (text) {
        keys = lq_joined(arena, keys, ", ",
                         lq_next_part(&text, " ,|[]\"'", arena));
    }
    return keys;
}

/* Shows the sections that bind an entry, or any entry, with `keys`. */
static const char *advise_on_keys(const char *keys,
                                  const struct lq_entry *entry,
                                  struct lq_arena *arena)
{
    const struct lq_entry shown = {.name = entry ? entry->name : "NAME",
                                   .exchange_name = entry ? entry->exchange_name
                                                          : "EXCHANGE",
                                   .routing_key = keys};

    if (strpbrk(keys, "*#")) {
        return lq_advise_sections(&shown, "topic", arena);
    }
    return lq_shown(arena,
                    lq_format(arena,
                              "keep one key here, and add to lilyq.ini: "
                              "'[bindings:%s]' with 'exchange_name = %s' and "
                              "'routing_keys = %s'",
                              shown.name, shown.exchange_name, keys));
}

/* What to say after a text that is_list(). */
static const char *advise_on_list(const struct lq_key *key, const char *text,
                                  const struct lq_entry *entry,
                                  struct lq_arena *arena)
{
    if (key == lq_key_of(LQ_ROUTING_KEY)) {
        return lq_format(
            arena, ": this is one key, not a list; %s",
            advise_on_keys(as_routing_keys(text, arena), entry, arena));
    }
    if (key->is_list && key->section == LQ_SECTION_BINDINGS) {
        return ": this is one key, not a list; write each key by itself, "
               "between commas";
    }
    if (key == lq_key_of(LQ_NAME)) {
        return ": this is one name, not a list; write an entry for each";
    }
    return key == lq_key_of(LQ_EXCHANGE_NAME) ||
                   key->section == LQ_SECTION_BINDINGS
               ? ": this is one name, not a list; write one of them, and a "
                 "[bindings:NAME] for each further exchange"
               : ": this is one name, not a list; write one of them";
}

const char *lq_find_notation(const struct lq_key *key, const char *text,
                             bool was_quoted, const struct lq_entry *entry,
                             struct lq_arena *arena)
{
    const bool is_setting = key->section == LQ_SECTION_BROKER;
    const bool is_binding_key = key == lq_key_of(LQ_ROUTING_KEY) ||
                                key == lq_key_of(LQ_DEAD_LETTER_ROUTING_KEY);
    const char *const comment = was_quoted ? NULL : find_comment(text);
    const uint32_t invisible = find_invisible(text);

    if (lq_has_quotes(text)) {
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
        return advise_on_list(key, text, entry, arena);
    }
    if (!is_binding_key || !lq_has_wildcard(text)) {
        return NULL;
    }
    return lq_format(arena, ": a direct exchange has no wildcards; %s",
                     key == lq_key_of(LQ_ROUTING_KEY)
                         ? advise_on_keys(text, entry, arena)
                         : "write an exact key");
}
