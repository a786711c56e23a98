#include "plan/entries/owner.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/json/scan.h"
#include "core/json/value.h"
#include "core/model/owner_name.h"
#include "core/model/removal.h"

#include <string.h>

/* The member of one document. */
struct lq_named_owner {
    const char *name; /* NULL: the value is no name */
    struct lq_place place;
    struct lq_named_owner *next;
};

/* The name that the token spells, or NULL. */
static const char *read_name(const struct lq_json_scan *scan,
                             struct lq_arena *arena)
{
    const char *const array = lq_format(
        arena, "[%.*s]", (int)(scan->rest - scan->token), scan->token);
    const json_t *const value = json_array_get(
        lq_json_try(array, strlen(array), LQ_JSON_EXACT, arena), 0);
    const char *const text = lq_json_as_text(value);

    return text && lq_owner_name_valid(text, json_string_length(value)) ? text
                                                                        : NULL;
}

/* Advances to a top-level key; false if the document lacks it. */
static bool find_member(struct lq_json_scan *scan, const char *key)
{
    while (lq_json_scan_next(scan)) {
        if (scan->depth == 1 && lq_json_scan_is_key(scan, key)) {
            return true;
        }
    }
    return false;
}

void lq_config_note_owner(struct lq_config *config,
                          const struct lq_json_source *document,
                          struct lq_arena *arena)
{
    struct lq_json_scan scan =
        lq_json_scan_of(document->text, document->length);
    struct lq_named_owner **end = &config->owners;

    if (!find_member(&scan, LQ_OWNER_MEMBER)) {
        return;
    }
    while (*end) {
        end = &(*end)->next;
    }
    *end = lq_alloc(arena, sizeof(**end));
    if (*end) {
        (*end)->place =
            (struct lq_place){.file = document->file, .line = scan.line};
        (*end)->name =
            lq_json_scan_next(&scan) ? read_name(&scan, arena) : NULL;
    }
}

struct lq_place lq_member_place(const struct lq_json_source *source,
                                const char *key)
{
    struct lq_json_scan scan = lq_json_scan_of(source->text, source->length);

    return (struct lq_place){.file = source->file,
                             .line = find_member(&scan, key) ? scan.line : 0};
}

/* The member that a key is near, whatever its case and punctuation; or NULL. */
static const char *meant_member(const char *key)
{
    static const char *const words[] = {"owner",  "lilyqowner",
                                        "retire", "lilyqretire",
                                        "forget", "lilyqforget"};
    const char *const members[] = {LQ_OWNER_MEMBER,
                                   lq_removal_members[LQ_RETIRE],
                                   lq_removal_members[LQ_FORGET], NULL};
    char letters[32] = "";
    size_t length = 0;

    for (; *key && length + 1 < sizeof(letters); ++key) {
        if (lq_ascii_is_alnum(*key)) {
            letters[length++] = lq_ascii_lower(*key);
        }
    }
    const char *const word = lq_suggest(letters, words, LQ_COUNT_OF(words));
    const size_t index =
        lq_word_index(word ? word : "", words, LQ_COUNT_OF(words));

    /* other members are near the two verbs, such as "format" and "target" */
    return word && index > 0 && index % 2 == 0 && !lq_has_prefix(letters, word)
               ? NULL
               : members[index / 2];
}

void lq_warn_misspelt_members(const struct lq_json_source *source,
                              json_t *document, struct lq_diags *diags)
{
    struct lq_map warned = {.arena = diags->arena};

    for (void *at = json_object_iter(document); at;
         at = json_object_iter_next(document, at)) {
        const char *const key = json_object_iter_key(at);
        const char *const meant = meant_member(key);

        if (meant && !json_object_get(document, meant) &&
            lq_map_keep(&warned, meant, key) == key) {
            const struct lq_place place = lq_member_place(source, key);

            lq_warning(diags, &place, "'%s' is ignored; did you mean '%s'?",
                       key, meant);
        }
    }
}

static const struct lq_named_owner *first_valid(const struct lq_config *config)
{
    const struct lq_named_owner *at = config->owners;

    while (at && !at->name) {
        at = at->next;
    }
    return at;
}

const char *lq_config_owner(const struct lq_config *config)
{
    const struct lq_named_owner *const first = first_valid(config);

    return first ? first->name : NULL;
}

void lq_config_check_owners(const struct lq_config *config, bool overridden,
                            struct lq_diags *diags)
{
    const struct lq_named_owner *const first = first_valid(config);

    for (const struct lq_named_owner *at = config->owners; at; at = at->next) {
        if (!at->name) {
            lq_error(diags, &at->place,
                     "'" LQ_OWNER_MEMBER
                     "' must be a string of " LQ_OWNER_RULE);
        } else if (!overridden && !lq_str_equal(at->name, first->name)) {
            lq_error(diags, &at->place,
                     "'" LQ_OWNER_MEMBER "' is '%s', but %s names '%s': use "
                     "the files of one owner at a time",
                     at->name, lq_place_text(diags->arena, &first->place),
                     first->name);
        }
    }
}
