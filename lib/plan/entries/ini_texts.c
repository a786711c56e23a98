#include "plan/entries/ini_texts.h"

#include "core/base/map.h"
#include "core/base/text.h"
#include "core/model/owner_name.h"
#include "core/model/remark.h"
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

    return accepted->in_whole_file ||
           lq_map_get(&accepted->lines, lq_digits(line, digits));
}

static int compare_line(const void *line, const void *item)
{
    const unsigned left = *(const unsigned *)line;
    const unsigned right = ((const struct lq_ini_text *)item)->line;

    return (left > right) - (left < right);
}

/* As in lint, a comment on the header of an entry covers what it inherits. */
static void settle_entry(const struct lq_ini_texts *texts,
                         const struct accepted_lines *accepted,
                         struct lq_entry *entry, struct lq_diags *diags)
{
    for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
        const struct lq_ini_text *const text =
            bsearch(&entry->lines[field], texts->items.items,
                    texts->items.count, sizeof(*text), compare_line);

        if (!text) {
            continue;
        }
        const bool is_literal = is_accepted(accepted, text->line) ||
                                is_accepted(accepted, entry->place.line);
        const char *const fault =
            lq_ini_store(text->key, is_literal ? text->literal : text->plain,
                         NULL, entry, diags->arena);

        if (fault) {
            lq_entry_error(diags, entry, field, "%s", fault);
        } else if (text->is_quoted && !is_literal) {
            entry->quoted |= lq_field_bit(field);
        }
    }
}

static void settle_setting(const struct lq_ini_text *text, const char *file,
                           const struct accepted_lines *accepted,
                           struct lq_diags *diags)
{
    const char *const fault = lq_ini_store(
        text->key,
        is_accepted(accepted, text->line) ? text->literal : text->plain,
        text->broker, NULL, diags->arena);

    if (fault) {
        lq_error(diags, &(struct lq_place){.file = file, .line = text->line},
                 "%s %s", lq_broker_label(diags->arena, text->broker), fault);
    }
}

void lq_ini_texts_settle(const struct lq_ini_texts *texts,
                         const struct lq_config *config, struct lq_diags *diags)
{
    if (texts->items.count == 0) {
        return;
    }
    const struct accepted_lines accepted =
        find_accepted(&config->remarks, texts->first_remark, diags->arena);

    for (size_t i = 0; i < texts->items.count; ++i) {
        const struct lq_ini_text *const text = lq_array_at(&texts->items, i);

        if (text->broker) {
            settle_setting(text, texts->file, &accepted, diags);
        }
    }
    for (size_t i = texts->first_entry; i < config->entries.count; ++i) {
        settle_entry(texts, &accepted, lq_array_at(&config->entries, i), diags);
    }
}
