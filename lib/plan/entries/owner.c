#include "plan/entries/owner.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/json/scan.h"
#include "core/json/value.h"
#include "core/model/owner_name.h"
#include "core/model/removal.h"

#include <string.h>

#define ONE_OWNER "use the files of one owner at a time"

/* The member or key of one document. */
struct lq_named_owner {
    const char *name; /* NULL: the value is no name */
    bool is_key;      /* of [broker]; the name may be a reference */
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

static void add_owner(struct lq_config *config, struct lq_named_owner owner,
                      struct lq_arena *arena)
{
    struct lq_named_owner **end = &config->owners;

    while (*end) {
        end = &(*end)->next;
    }
    *end = lq_clone(arena, &owner, sizeof(owner));
}

void lq_config_list_file(struct lq_config *config, const char *file,
                         struct lq_arena *arena)
{
    const struct lq_named_owner *at = config->owners;

    while (at && at->place.file != file) {
        at = at->next;
    }
    config->owner_files.arena = arena;
    lq_buffer_add(
        &config->owner_files,
        lq_format(arena, "%s\t%s\n", at && at->name ? at->name : "", file));
}

void lq_config_note_owner(struct lq_config *config,
                          const struct lq_json_source *document,
                          struct lq_arena *arena)
{
    struct lq_json_scan scan =
        lq_json_scan_of(document->text, document->length);

    if (find_member(&scan, LQ_OWNER_MEMBER)) {
        struct lq_named_owner owner = {
            .place = {.file = document->file, .line = scan.line}};

        owner.name = lq_json_scan_next(&scan) ? read_name(&scan, arena) : NULL;
        add_owner(config, owner, arena);
    }
}

/* The section that names the owner of a file: the environment's comes first. */
static const struct lq_broker_settings *
find_owner_section(const struct lq_config *config, const char *file)
{
    const struct lq_broker_settings *const lists[] = {&config->broker,
                                                      config->other_brokers};
    const struct lq_broker_settings *found = NULL;

    for (size_t i = 0; i < LQ_COUNT_OF(lists); ++i) {
        for (const struct lq_broker_settings *at = lists[i]; at;
             at = at->next) {
            if (at->place.file != file || !at->owner) {
                continue;
            }
            if (at->environment &&
                lq_str_equal_or_null(at->environment, config->environment)) {
                return at;
            }
            found = found && !found->environment ? found : at;
        }
    }
    return found;
}

/* The key that an earlier INI file has; NULL if it has none or has `name`. */
static const struct lq_named_owner *
other_key(const struct lq_config *config, const char *file, const char *name)
{
    const struct lq_named_owner *found = NULL;

    for (const struct lq_named_owner *at = config->owners; at; at = at->next) {
        if (at->is_key && lq_str_equal(at->name, name)) {
            return NULL;
        }
        found = at->place.file == file ? at : found;
    }
    return found;
}

void lq_config_note_ini_owner(struct lq_config *config, const char *file,
                              struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lq_broker_settings *const own =
        find_owner_section(config, file);
    const struct lq_named_owner *other = NULL;

    for (const struct lq_broker_settings *at = config->other_brokers;
         at && at->place.file == file; at = at->next) {
        const struct lq_broker_settings *const first =
            at->environment ? lq_environment_find(config, at->environment)
                            : &config->broker;
        const struct lq_named_owner *const key =
            own ? other_key(config, first->place.file, own->owner) : NULL;

        other = key ? key : other;
        if (!key) {
            lq_error(diags, &at->place, "%s is already defined at %s",
                     lq_broker_label(arena, at),
                     lq_place_text(arena, &first->place));
        }
    }
    if (!own) {
        return;
    }
    const struct lq_place place = {.file = file,
                                   .line = own->lines[LQ_BROKER_KEY_owner]};

    if (other && !config->allows_owners) {
        lq_error(diags, &place,
                 "%s 'owner' is '%s', but %s names '%s': " ONE_OWNER,
                 lq_broker_label(arena, own), own->owner,
                 lq_place_text(arena, &other->place), other->name);
    }
    add_owner(config, (struct lq_named_owner){own->owner, true, place, NULL},
              arena);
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

    while (at && (!at->name || at->is_key)) {
        at = at->next;
    }
    return at;
}

const char *lq_config_owner(const struct lq_config *config)
{
    const struct lq_named_owner *const first = first_valid(config);

    return first && !lq_config_has_owners(config) ? first->name : NULL;
}

bool lq_config_has_owners(const struct lq_config *config)
{
    const struct lq_named_owner *at = config->owners;

    while (at && lq_str_equal_or_null(at->name, config->owners->name)) {
        at = at->next;
    }
    return at && config->allows_owners;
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
        } else if (!at->is_key && !overridden && !config->allows_owners &&
                   !lq_str_equal(at->name, first->name)) {
            lq_error(diags, &at->place,
                     "'" LQ_OWNER_MEMBER
                     "' is '%s', but %s names '%s': " ONE_OWNER,
                     at->name, lq_place_text(diags->arena, &first->place),
                     first->name);
        }
    }
}
