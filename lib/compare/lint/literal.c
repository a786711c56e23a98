#include "compare/lint/literal.h"

#include "core/base/ascii.h"
#include "core/base/map.h"
#include "core/base/text.h"
#include "plan/entries/notation.h"

#include <string.h>

struct literal_warnings {
    struct lq_ignores *ignores;
    struct lq_diags *diags;
    struct lq_map places; /* that have a warning, with its text */
};

/* Whether a name has only characters that no notation uses, as most have. */
static bool is_plain(const char *text)
{
    while (lq_ascii_is_alnum(*text) || *text == '.' || *text == '-') {
        ++text;
    }
    return !*text;
}

/* The value of a key in an entry or [broker] section; NULL: it is no text. */
static const char *text_of(const struct lq_key *key, const void *section)
{
    const char *text = NULL;

    if (key->type == LQ_KEY_IDENTITY || key->type == LQ_KEY_TEXT) {
        memcpy(&text, (const char *)section + key->offset, sizeof(text));
    }
    return text;
}

/* The finding about a key of an entry or of a [broker] section, or NULL. */
static const char *describe(const struct lq_key *key, const void *section,
                            struct lq_arena *arena)
{
    const struct lq_entry *const entry =
        key->section == LQ_SECTION_QUEUE ? section : NULL;
    const char *const text = text_of(key, section);

    /* references are replaced in [broker] */
    if (!text || is_plain(text) ||
        (key->type == LQ_KEY_TEXT && strstr(text, "${"))) {
        return NULL;
    }
    /* the entries that inherit a name share one finding's text */
    const struct lq_entry *const own =
        entry && !(entry->inherited & lq_field_bit(key->field)) ? entry : NULL;
    const char *const notation = lq_find_notation(
        key, text, entry && (entry->quoted & lq_field_bit(key->field)), own,
        arena);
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
            const bool is_key =
                field == LQ_ROUTING_KEY || field == LQ_DEAD_LETTER_ROUTING_KEY;

            run->identity = (struct lq_lint_identity){
                .queue = is_key ? logical->entry->name : "",
                .cause = text_of(lq_key_of(field), logical->entry)};
            lq_lint_found(run, LQ_LINT_NAME_AS_WRITTEN, logical, field, "%s",
                          text);
        }
    }
}

/*
 * Only the first warning says how to accept a name. False: the place has this
 * warning already.
 */
static bool warn_once(struct literal_warnings *warnings,
                      const struct lq_place *place, const char *label,
                      const char *text, bool is_toml)
{
    struct lq_arena *const arena = warnings->diags->arena;
    const char *const key =
        lq_format(arena, "%s %s", lq_place_text(arena, place), text);
    const bool advise = warnings->places.count == 0 && place->line > 0;

    if (lq_map_get(&warnings->places, key)) {
        return false;
    }
    lq_map_keep(&warnings->places, key, warnings);
    lq_warning(warnings->diags, place, "%s %s%s%s", label, text,
               advise ? "; if that is intended, write '# lilyq:ignore LQ044 "
                        "REASON' above the line"
                      : "",
               advise && !is_toml ? ", and nothing but the name after the '='"
                                  : "");
    return true;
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
            const char *const label = entry->inherited & lq_field_bit(field)
                                          ? "[defaults]"
                                          : lq_entry_label(arena, entry);

            if (warn_once(warnings, &place, lq_format(arena, "LQ044 %s", label),
                          text, entry->in_lily_file)) {
                lq_diags_classify(warnings->diags,
                                  LILYQ_PROBLEM_NAME_AS_WRITTEN, NULL);
            }
        }
    }
}

static void warn_setting(struct literal_warnings *warnings,
                         const struct lq_broker_settings *broker,
                         enum lq_broker_key key)
{
    const char *const text =
        describe(&lq_keys[key], broker, warnings->diags->arena);
    const struct lq_place place = {.file = broker->place.file,
                                   .line = broker->lines[key]};

    /* Only names are shown. For other keys, the comment still counts as used.
     */
    if (text &&
        !lq_ignores_reason_at(warnings->ignores, &place,
                              LQ_LINT_NAME_AS_WRITTEN) &&
        (key == LQ_BROKER_KEY_vhost || key == LQ_BROKER_KEY_username)) {
        warn_once(warnings, &place,
                  broker->environment ? "the environment's" : "[broker]", text,
                  false);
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
