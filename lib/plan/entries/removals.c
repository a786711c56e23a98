#include "plan/entries/removals.h"

#include "core/base/text.h"
#include "core/json/scan.h"
#include "core/json/stream.h"
#include "core/json/value.h"
#include "plan/entries/deployment.h"
#include "plan/entries/list.h"
#include "plan/entries/owner.h"

#include <string.h>

/* The text of a value that can be a name on a broker; else NULL. */
static const char *name_in(const json_t *value, struct lq_arena *arena)
{
    const char *const text = lq_json_as_text(value);

    return text && *text && strlen(text) == json_string_length(value) &&
                   strlen(text) <= UINT8_MAX
               ? lq_strdup(arena, text)
               : NULL;
}

/* Appends `removal` with the name in `value`, which may have a vhost too. */
static void add_value(struct lq_removal removal, const json_t *value,
                      struct lq_diags *diags, struct lq_array *out)
{
    removal.vhost = json_object_size(value) == 2
                        ? name_in(json_object_get(value, "vhost"), diags->arena)
                        : NULL;
    removal.name = name_in(
        removal.vhost ? json_object_get(value, "name") : value, diags->arena);
    if (removal.name) {
        lq_array_add(out, &removal, diags->arena);
    } else {
        lq_error(diags, &removal.place,
                 "'%s' must have names of 1 to 255 bytes%s", removal.key,
                 json_is_object(value)
                     ? ", or objects with only a 'name' and a 'vhost'"
                     : ", as strings");
    }
}

struct member_reader {
    const char *file;
    struct lq_json_scan scan; /* at the current element */
    struct lq_diags *diags;
    struct lq_array *out;
};

static enum lq_status take_element(void *data,
                                   const struct lq_json_element *element)
{
    struct member_reader *const reader = data;
    const size_t kind = lq_word_index(element->key ? element->key : "",
                                      lq_removal_members, LQ_REMOVAL_KINDS);

    lq_json_scan_element(&reader->scan);
    if (kind < LQ_REMOVAL_KINDS) {
        add_value((struct lq_removal){.kind = (enum lq_removal_kind)kind,
                                      .key = lq_removal_members[kind],
                                      .place = {.file = reader->file,
                                                .line = reader->scan.line}},
                  element->value, reader->diags, reader->out);
    }
    return LQ_OK;
}

void lq_removals_read_json(const struct lq_json_source *source,
                           struct lq_diags *diags, struct lq_array *out)
{
    struct member_reader reader = {
        source->file, lq_json_scan_of(source->text, source->length), diags,
        out};
    struct lq_diags unheard;

    lq_diags_init(&unheard, diags->arena);
    const json_t *const document = lq_json_stream_text(
        source, LQ_JSON_EXACT | LQ_JSON_BINARY,
        (struct lq_json_handler){take_element, &reader}, &unheard);
    for (size_t i = 0; i < LQ_REMOVAL_KINDS; ++i) {
        const char *const key = lq_removal_members[i];
        const json_t *const value = lq_json_optional(document, key);

        if (value && !json_is_array(value)) {
            const struct lq_place place = lq_member_place(source, key);

            lq_error(diags, &place,
                     "'%s' must be an array of names, such as [\"mail\"]", key);
        }
    }
}

/* Reads a key of [broker]. */
static void read_key(const struct lq_broker_settings *broker,
                     enum lq_removal_kind kind, struct lq_diags *diags,
                     struct lq_array *out)
{
    const enum lq_broker_key row = lq_removal_row(kind);
    const char *const text =
        kind == LQ_RETIRE ? broker->retire : broker->forget;
    const struct lq_removal removal = {
        .kind = kind,
        .key = lq_keys[row].name,
        .place = {.file = broker->place.file, .line = broker->lines[row]}};

    if (!text) {
        return;
    }
    const json_t *const names = lq_list_read(text, diags->arena);
    if (!names) {
        lq_error(diags, &removal.place,
                 "%s '%s' must be names between commas, as in: mail, "
                 "news; or all in double quotes, as in: \"my mail\", "
                 "\"news\"",
                 lq_broker_label(diags->arena, broker), removal.key);
    }
    for (size_t i = 0; i < json_array_size(names); ++i) {
        add_value(removal, json_array_get(names, i), diags, out);
    }
}

/* Reads a list of sections. Those of other environments are only checked. */
static void read_keys(const struct lq_broker_settings *sections,
                      const char *environment, struct lq_diags *diags,
                      struct lq_array *out)
{
    struct lq_array unused = {.item_size = sizeof(struct lq_removal)};

    for (const struct lq_broker_settings *at = sections; at; at = at->next) {
        const bool counts = !at->environment ||
                            lq_str_equal_or_null(at->environment, environment);

        read_key(at, LQ_RETIRE, diags, counts ? out : &unused);
        read_key(at, LQ_FORGET, diags, counts ? out : &unused);
    }
}

/* What advice calls a list; NULL if [broker] of the entries' file takes it. */
static const char *name_key(const struct lq_config *config,
                            enum lq_removal_kind kind, struct lq_arena *arena)
{
    const struct lq_entry *const entry = config->entries.items;

    if (lq_config_lily_file(config, arena)) {
        return lq_format(arena, "'%s' in [broker] of %s",
                         lq_keys[lq_removal_row(kind)].name,
                         lq_config_settings_file(config, arena));
    }
    if (config->definitions.count > 0 ||
        (entry ? entry->place.path != NULL : config->has_queue_list)) {
        return lq_format(arena, "'%s'", lq_removal_members[kind]);
    }
    return NULL;
}

const struct lq_removals *lq_config_removals(const struct lq_config *config,
                                             const char *from_vhost,
                                             struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_array all = {.item_size = sizeof(struct lq_removal)};
    struct lq_removals out = {all,
                              {.arena = arena},
                              {name_key(config, LQ_RETIRE, arena),
                               name_key(config, LQ_FORGET, arena)},
                              lq_config_has_owners(config)};
    const struct lq_broker_settings *const brokers[] = {&config->broker,
                                                        config->other_brokers};

    for (size_t i = 0; i < config->removals.count; ++i) {
        lq_array_add(&all, lq_array_at(&config->removals, i), arena);
    }
    for (size_t i = 0; i < config->definitions.count; ++i) {
        const struct lq_json_source *const file =
            lq_array_at(&config->definitions, i);

        /* strstr() spares most large files a second parse */
        if (strstr(file->text, lq_removal_members[LQ_RETIRE]) ||
            strstr(file->text, lq_removal_members[LQ_FORGET])) {
            lq_removals_read_json(file, diags, &all);
        }
    }
    for (size_t i = 0; i < LQ_COUNT_OF(brokers); ++i) {
        read_keys(brokers[i], config->environment, diags, &all);
    }
    for (size_t i = 0; i < all.count; ++i) {
        struct lq_removal *const at = lq_array_at(&all, i);

        if (from_vhost && at->vhost && !lq_str_equal(at->vhost, from_vhost)) {
            continue;
        }
        at->vhost = from_vhost ? NULL : at->vhost;
        lq_array_add(&out.items, at, arena);
        struct lq_removal *const first =
            lq_map_keep(&out.by_name, at->name, at);
        if (first && first != at) {
            at->next = first->next;
            first->next = at;
        }
    }
    return lq_clone(arena, &out, sizeof(out));
}

/* Adds an error if the files have a `name` of that kind, which `place` `does`.
 */
static void refuse(const struct lq_topology *plan, enum lq_removal_kind kind,
                   const char *name, const char *does,
                   const struct lq_place *place, struct lq_diags *diags)
{
    const struct lq_removal *const at =
        name ? lq_removal_of(plan, kind, plan->vhost, name) : NULL;

    /* an owner forgets what another takes over */
    if (at && !(plan->removals->has_owners && kind == LQ_FORGET && place &&
                place->file != at->place.file)) {
        lq_error(diags, &at->place,
                 "'%s' has '%s', but %s %s '%s': remove one of them%s", at->key,
                 name, place ? lq_place_text(diags->arena, place) : "the input",
                 does, name,
                 plan->listed && !at->vhost
                     ? ", or write {\"name\": NAME, \"vhost\": VHOST} if "
                       "another vhost is meant"
                     : "");
    }
}

void lq_removals_check(const struct lq_topology *plan, struct lq_diags *diags)
{
    if (!lq_has_removals(plan)) {
        return;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];
        const bool is_managed = at->ownership != LQ_EXTERNAL;

        for (enum lq_removal_kind kind = 0; kind < LQ_REMOVAL_KINDS; ++kind) {
            /* the files may still bind a queue that they forget */
            if (is_managed || kind == LQ_RETIRE) {
                refuse(plan, kind, at->name,
                       is_managed ? "declares queue" : "needs queue", at->place,
                       diags);
            }
            refuse(plan, kind, at->renamed_from, "renames queue", at->place,
                   diags);
        }
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        if (at->ownership != LQ_EXTERNAL) {
            refuse(plan, LQ_FORGET, at->name, "declares exchange", at->place,
                   diags);
        }
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        refuse(plan, LQ_FORGET, plan->policies[i].name, "declares policy",
               plan->policies[i].place, diags);
    }
    for (size_t i = 0; i < plan->removals->items.count; ++i) {
        const struct lq_removal *const at =
            lq_array_at(&plan->removals->items, i);
        const struct lq_removal *const other =
            at->kind == LQ_RETIRE &&
                    (!at->vhost || lq_str_equal_or_null(at->vhost, plan->vhost))
                ? lq_queue_removal(plan, LQ_FORGET, plan->vhost, at->name)
                : NULL;

        if (other) {
            lq_error(diags, &at->place,
                     "'%s' has '%s', but %s forgets '%s': remove one of them",
                     at->key, at->name,
                     lq_place_text(diags->arena, &other->place), other->name);
        }
    }
}
