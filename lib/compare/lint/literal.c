#include "compare/lint/literal.h"

#include "core/base/ascii.h"
#include "core/base/map.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define IDEOGRAPHIC_SPACE 0x3000U

struct literal_warnings {
    struct lq_ignores *ignores;
    struct lq_diags *diags;
    struct lq_map places; /* that have a warning, with its text */
};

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

/*
 * What to say after a name that is probably not meant literally, or NULL. Marks
 * of comments are meant in a name that `was_quoted`.
 */
static const char *find_notation(const struct lq_key *key, const char *text,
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

/* Whether a name has only characters that no notation uses, as most have. */
static bool is_plain(const char *text)
{
    while (lq_ascii_is_alnum(*text) || *text == '.' || *text == '-') {
        ++text;
    }
    return !*text;
}

/* The finding about a key of an entry or of a [broker] section, or NULL. */
static const char *describe(const struct lq_key *key, const void *section,
                            struct lq_arena *arena)
{
    const struct lq_entry *const entry =
        key->section == LQ_SECTION_QUEUE ? section : NULL;
    const char *text = NULL;

    if (key->type == LQ_KEY_IDENTITY || key->type == LQ_KEY_TEXT) {
        memcpy(&text, (const char *)section + key->offset, sizeof(text));
    }
    /* references are replaced in [broker] */
    if (!text || is_plain(text) ||
        (key->type == LQ_KEY_TEXT && strstr(text, "${"))) {
        return NULL;
    }
    const char *const notation = find_notation(
        key, text, entry && (entry->quoted & lq_field_bit(key->field)), arena);
    return notation ? lq_format(arena, "'%s' is '%s'%s", key->name,
                                lq_shown(arena, text), notation)
                    : NULL;
}

void lq_lint_literals(struct lq_lint_run *run, const struct lq_logical *logical)
{
    for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
        const char *const text =
            describe(lq_key_of(field), logical->entry, run->arena);

        if (text) {
            lq_lint_found(run, LQ_LINT_NAME_AS_WRITTEN, logical, field, "%s",
                          text);
        }
    }
}

/* Only the first warning says how to accept a name. */
static void warn_once(struct literal_warnings *warnings,
                      const struct lq_place *place, const char *label,
                      const char *text)
{
    struct lq_arena *const arena = warnings->diags->arena;
    const char *const key =
        lq_format(arena, "%s %s", lq_place_text(arena, place), text);
    const bool advise = warnings->places.count == 0 && place->line > 0;

    if (lq_map_get(&warnings->places, key)) {
        return;
    }
    lq_map_keep(&warnings->places, key, warnings);
    lq_warning(warnings->diags, place, "%s %s%s", label, text,
               advise ? "; if that is intended, write '# lilyq:ignore LQ044 "
                        "REASON' above the line, and nothing but the name "
                        "after the '='"
                      : "");
}

static void warn_entry(struct literal_warnings *warnings,
                       const struct lq_entry *entry)
{
    struct lq_arena *const arena = warnings->diags->arena;

    for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
        const char *const text = describe(lq_key_of(field), entry, arena);

        if (text && !lq_ignores_reason(warnings->ignores, entry, field,
                                       LQ_LINT_NAME_AS_WRITTEN)) {
            const struct lq_place place = lq_field_place(entry, field, arena);

            warn_once(warnings, &place,
                      entry->inherited & lq_field_bit(field)
                          ? "LQ044 [defaults]"
                          : lq_format(arena, "LQ044 %s",
                                      lq_entry_label(arena, entry)),
                      text);
        }
    }
}

static void warn_setting(struct literal_warnings *warnings,
                         const struct lq_broker_settings *broker,
                         enum lq_broker_key key)
{
    const char *const text =
        describe(&lq_keys[key], broker, warnings->diags->arena);
    /* comments are looked up by the place of an entry */
    const struct lq_entry line = {
        .place = {.file = broker->place.file, .line = broker->lines[key]}};

    /* Only names are shown. For other keys, the comment still counts as used.
     */
    if (text &&
        !lq_ignores_reason(warnings->ignores, &line, LQ_FIELD_COUNT,
                           LQ_LINT_NAME_AS_WRITTEN) &&
        (key == LQ_BROKER_KEY_vhost || key == LQ_BROKER_KEY_username)) {
        warn_once(warnings, &line.place,
                  broker->environment ? "the environment's" : "[broker]", text);
    }
}

void lq_warn_literals(const struct lq_topology *topology,
                      const struct lq_broker_settings *broker,
                      struct lq_ignores *ignores,
                      const struct lq_array *accepted, struct lq_diags *diags)
{
    struct literal_warnings warnings = {.ignores = ignores, .diags = diags};

    lq_map_init(&warnings.places, diags->arena);
    for (; broker; broker = broker->next) {
        for (enum lq_broker_key key = 0; key < LQ_BROKER_KEY_retire; ++key) {
            warn_setting(&warnings, broker, key);
        }
    }
    for (size_t i = 0; i < topology->logical_count; ++i) {
        const struct lq_entry *const entry = topology->logicals[i].entry;

        if (!lq_accepted_find(accepted, LQ_LINT_NAME_AS_WRITTEN, entry->name)) {
            warn_entry(&warnings, entry);
        }
    }
}
