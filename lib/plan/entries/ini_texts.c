#include "plan/entries/ini_texts.h"

#include "core/base/map.h"
#include "core/base/text.h"
#include "core/model/owner_name.h"
#include "core/model/remark.h"
#include "plan/entries/notation.h"
#include "plan/entries/value.h"

#include <stdlib.h>
#include <string.h>

/* The code of lint for a name that has quotes, a comment or the like. */
#define NAME_AS_WRITTEN "LQ044"

/* Whoever resolves a reference checks its value. */
static bool is_wrong_owner(const struct lq_key *key, const char *text)
{
    return key == &lq_keys[LQ_BROKER_KEY_owner] && *text &&
           lq_reference_read(text).kind == LQ_REFERENCE_NONE &&
           !lq_owner_name_valid(text, strlen(text));
}

const char *lq_ini_store(const struct lq_key *key, const char *text,
                         struct lq_broker_settings *broker,
                         struct lq_entry *entry, struct lq_arena *arena)
{
    const struct lq_value value = {LQ_VALUE_PLAIN, text, strlen(text)};

    /* a wrong value is not stored, since its memory may go with its error */
    if (is_wrong_owner(key, text)) {
        return lq_format(arena, "'%s' must be " LQ_OWNER_RULE ", not %s",
                         key->name, lq_value_found(&value, false, arena));
    }
    return (broker ? lq_value_store(key, &value, arena, broker)
                   : lq_fill_set(entry, key, &value, arena))
               ? NULL
               : lq_value_fault(key, &value, arena);
}

/* Where the comments of a file accept NAME_AS_WRITTEN. */
struct accepted_lines {
    bool in_whole_file;
    bool has_several; /* names that the comment for the whole file may mean */
    struct lq_map lines; /* set of their numbers, in decimal */
};

static struct accepted_lines find_accepted(const struct lq_array *remarks,
                                           size_t first, struct lq_arena *arena)
{
    struct accepted_lines accepted = {.lines.arena = arena};

    for (size_t i = first; i < remarks->count; ++i) {
        const struct lq_remark *const remark = lq_array_at(remarks, i);
        const char *reason = NULL;
        const struct lq_array codes = lq_remark_codes(remark, arena, &reason);

        if (*reason && lq_word_index(NAME_AS_WRITTEN, codes.items,
                                     codes.count) < codes.count) {
            accepted.in_whole_file |= remark->for_file;
            lq_map_keep(&accepted.lines, lq_format(arena, "%u", remark->line),
                        remark);
        }
    }
    return accepted;
}

static bool is_accepted(const struct accepted_lines *accepted, unsigned line)
{
    char digits[LQ_DIGITS_BYTES];

    return lq_map_get(&accepted->lines, lq_digits(line, digits));
}

static int compare_line(const void *line, const void *item)
{
    const unsigned left = *(const unsigned *)line;
    const unsigned right = ((const struct lq_ini_text *)item)->line;

    return (left > right) - (left < right);
}

static struct lq_ini_text *text_at(const struct lq_ini_texts *texts,
                                   unsigned line)
{
    return bsearch(&line, texts->items.items, texts->items.count,
                   sizeof(struct lq_ini_text), compare_line);
}

/* The names of an entry that a comment on its header may be about. */
struct candidates {
    size_t texts;      /* with two readings */
    bool has_odd_name; /* with one reading, which lint reports */
};

static struct candidates find_candidates(const struct lq_ini_texts *texts,
                                         const struct accepted_lines *accepted,
                                         const struct lq_entry *entry,
                                         struct lq_arena *arena)
{
    struct candidates found = {0};

    for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
        const struct lq_key *const key = lq_key_of(field);
        const char *name = NULL;

        if (key->type != LQ_KEY_IDENTITY || !lq_field_sound(entry, field) ||
            (field != LQ_NAME && is_accepted(accepted, entry->lines[field]))) {
            continue;
        }
        memcpy(&name, (const char *)entry + key->offset, sizeof(name));
        if (text_at(texts, entry->lines[field])) {
            ++found.texts;
        } else if (name && lq_find_notation(key, name, false, NULL, arena)) {
            found.has_odd_name = true;
        }
    }
    return found;
}

/*
 * Says which reading a text has got, but not the text, which may be a URL. If
 * the comment does not apply, every command warns: 0.9.0 planned another name.
 */
static void warn_of_readings(const struct lq_ini_texts *texts,
                             struct lq_ini_text *text, bool is_literal,
                             struct lq_diags *diags)
{
    if (text->has_warning[is_literal]) {
        return;
    }
    const struct lq_diag warning = {
        .place = {.file = texts->file, .line = text->line},
        .text = lq_format(
            diags->arena,
            "'%s' is read %s its %s, but 'lilyq:ignore " NAME_AS_WRITTEN
            "' could mean either: write only the exact name after the "
            "'=', and if lint reports it, accept it above this line",
            text->key->name, is_literal ? "with" : "without",
            text->is_quoted ? "quotes" : "'#' comment")};

    text->has_warning[is_literal] = true;
    if (is_literal) {
        lq_array_add(texts->unclear, &warning, diags->arena);
    } else {
        lq_warning(diags, &warning.place, "%s", warning.text);
    }
}

/*
 * As in lint, a comment on the header of an entry covers what it inherits. But
 * if an odd name explains that comment, it changes no other value.
 */
static void settle_entry(const struct lq_ini_texts *texts,
                         const struct accepted_lines *accepted,
                         struct lq_entry *entry, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const bool on_header = is_accepted(accepted, entry->place.line);
    const struct candidates found =
        on_header ? find_candidates(texts, accepted, entry, arena)
                  : (struct candidates){0};
    const bool covers =
        accepted->in_whole_file || (on_header && !found.has_odd_name);
    const bool is_unclear =
        accepted->has_several || found.has_odd_name || found.texts > 1;

    for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
        struct lq_ini_text *const text = text_at(texts, entry->lines[field]);

        if (!text) {
            continue;
        }
        const bool on_line = is_accepted(accepted, text->line);
        const bool is_plain_valid =
            !lq_ini_store(text->key, text->plain, NULL, entry, arena);
        const bool is_literal =
            on_line || covers || (on_header && !is_plain_valid);
        const char *const fault =
            lq_ini_store(text->key, is_literal ? text->literal : text->plain,
                         NULL, entry, arena);

        if (fault) {
            lq_entry_error(diags, entry, field, "%s", fault);
        } else if (text->is_quoted && !is_literal) {
            entry->quoted |= lq_field_bit(field);
        }
        /* in "a.*", the comment may be about the wildcard, not the quotes */
        if (is_plain_valid &&
            ((is_unclear && !on_line) ||
             (is_literal && lq_find_notation(text->key, text->plain,
                                             text->is_quoted, NULL, arena)))) {
            warn_of_readings(texts, text, is_literal, diags);
        }
    }
}

static void settle_setting(const struct lq_ini_texts *texts,
                           struct lq_ini_text *text,
                           const struct accepted_lines *accepted,
                           struct lq_diags *diags)
{
    const bool on_line = is_accepted(accepted, text->line);
    const char *const fault = lq_ini_store(
        text->key,
        on_line || accepted->in_whole_file ? text->literal : text->plain,
        text->broker, NULL, diags->arena);

    if (fault) {
        lq_error(diags,
                 &(struct lq_place){.file = texts->file, .line = text->line},
                 "%s %s", lq_broker_label(diags->arena, text->broker), fault);
    } else if (accepted->has_several && !on_line) {
        warn_of_readings(texts, text, true, diags);
    }
}

void lq_ini_texts_settle(const struct lq_ini_texts *texts,
                         const struct lq_config *config, struct lq_diags *diags)
{
    if (texts->items.count == 0) {
        return;
    }
    struct accepted_lines accepted =
        find_accepted(&config->remarks, texts->first_remark, diags->arena);

    for (size_t i = texts->first_entry;
         accepted.in_whole_file && i < config->entries.count; ++i) {
        accepted.has_several |=
            texts->items.count > 1 ||
            find_candidates(texts, &accepted, lq_array_at(&config->entries, i),
                            diags->arena)
                .has_odd_name;
    }
    for (size_t i = 0; i < texts->items.count; ++i) {
        struct lq_ini_text *const text = lq_array_at(&texts->items, i);

        if (text->broker) {
            settle_setting(texts, text, &accepted, diags);
        }
    }
    for (size_t i = texts->first_entry; i < config->entries.count; ++i) {
        settle_entry(texts, &accepted, lq_array_at(&config->entries, i), diags);
    }
}
