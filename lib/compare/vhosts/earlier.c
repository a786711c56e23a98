#include "compare/vhosts/earlier.h"

#include "core/base/encoding.h"
#include "core/base/file.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "plan/definitions/sections.h"
#include "plan/entries/deployment.h"
#include "plan/entries/directory.h"
#include "plan/v2/plan.h"

#include <string.h>

/* Copies errors, but no warnings. */
static void hand_on_errors(const struct lq_diags *from, struct lq_diags *diags)
{
    for (size_t i = 0; i < from->items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(from, i);

        if (diag->severity == LQ_ERROR) {
            lq_error(diags, &diag->place, "%s", diag->text);
        }
    }
    if (from->error_count > LQ_ERRORS_MAX) {
        lq_diags_count(diags, from->error_count - LQ_ERRORS_MAX);
    }
}

/* Adds former definitions, of the same virtual host as the present ones. */
static enum lq_status add_definitions(struct lq_earlier *earlier,
                                      const struct lq_json_source *files,
                                      size_t count)
{
    const struct lq_wanted *const wanted = earlier->wanted;
    const struct lq_topology *const present = wanted->first.all;
    struct lq_json_source *const kept =
        lq_alloc_array(earlier->diags->arena, count, sizeof(*kept));
    struct lq_definitions_input input = wanted->definitions;
    struct lq_diags own;

    if (!kept) {
        return LQ_NOMEM;
    }
    earlier->records.files = input.files =
        memcpy(kept, files, count * sizeof(*kept));
    earlier->records.count = input.count = count;
    input.vhost = present->listed ? wanted->home_vhost : present->vhost;
    input.all_vhosts &= present->vhost != NULL;
    input.listed = present->listed;
    input.records = false;
    input.earlier = true;
    lq_diags_init(&own, earlier->diags->arena);
    const enum lq_status status =
        lq_definitions_plan(&input, earlier->plan, &own, &earlier->plan);
    lq_diags_sort(&own);
    hand_on_errors(&own, earlier->diags);
    return status;
}

/*
 * TOML and JSON cannot have [broker]. If the present input keeps its sections
 * in a file without entries, they hold for such an earlier document too.
 * Returns the name of that file; NULL if nothing was taken.
 */
static const char *take_present_settings(struct lq_config *earlier,
                                         const struct lq_config *present,
                                         struct lq_arena *arena)
{
    const struct lq_entry *const entries = present->entries.items;
    const char *const file = lq_config_settings_file(present, arena);

    if ((!earlier->has_queue_list && earlier->definitions.count == 0) ||
        (!present->broker.place.file && !present->broker.next)) {
        return NULL;
    }
    for (size_t i = 0; i < present->entries.count; ++i) {
        if (lq_str_equal_or_null(entries[i].place.file, file)) {
            return NULL;
        }
    }
    earlier->broker = present->broker;
    return file;
}

/*
 * The same for the sections [exchange:NAME] and [bindings:NAME] of the present
 * files without entries, which join the earlier plan. They report nothing,
 * since they were written for the present entries.
 */
static void take_present_sections(struct lq_earlier *earlier)
{
    const struct lq_config *const present = earlier->wanted->config;
    struct lq_arena *const arena = earlier->diags->arena;
    struct lq_array sections = {.item_size = sizeof(struct lq_route_section)};
    struct lq_map entry_files = {.arena = arena}; /* of the present input */
    struct lq_map former_entries = {.arena = arena};
    struct lq_diags unheard;

    for (size_t i = 0; i < earlier->plan->logical_count; ++i) {
        lq_map_keep(&former_entries, earlier->plan->logicals[i].entry->name,
                    earlier);
    }
    for (size_t i = 0; i < present->entries.count; ++i) {
        const struct lq_entry *const entry = lq_array_at(&present->entries, i);

        lq_map_keep(&entry_files, entry->place.file, entry);
    }
    for (size_t i = 0; i < present->route_sections.count; ++i) {
        const struct lq_route_section *const at =
            lq_array_at(&present->route_sections, i);

        if (!lq_map_get(&entry_files, at->place.file) &&
            (at->kind == LQ_SECTION_EXCHANGE ||
             lq_map_get(&former_entries, at->name))) {
            lq_array_add(&sections, at, arena);
            earlier->settings_file = earlier->settings_file
                                         ? earlier->settings_file
                                         : at->place.file;
        }
    }
    lq_diags_init(&unheard, arena);
    earlier->plan = lq_sections_plan(&sections, earlier->plan, &unheard);
}

static enum lq_status plan_entries(struct lq_earlier *earlier,
                                   const struct lq_document *document)
{
    struct lq_diags own;
    struct lq_config config;

    lq_diags_init(&own, earlier->diags->arena);
    lq_config_init(&config);
    config.is_earlier = true;
    config.toml_parser = earlier->wanted->config->toml_parser;
    config.environment = earlier->wanted->config->environment;
    enum lq_status status =
        document->text
            ? lq_load_text(&config, document, &own)
            : lq_load_file(&config, document->name, document->input, &own);
    /* a directory, which has no text, would have its own lilyq.ini */
    if (document->text) {
        earlier->settings_file =
            take_present_settings(&config, earlier->wanted->config, own.arena);
    }
    lq_set_deployment(&config, &config.entries, own.arena);
    status = lq_worse(status, lq_config_require_entries(&config, &own));
    if (status != LQ_NOMEM) {
        status = lq_worse(status, lq_plan_build(config.entries.items,
                                                config.entries.count, &own,
                                                &earlier->plan));
        lq_sections_check(&config, &own);
        earlier->plan =
            lq_sections_plan(&config.route_sections, earlier->plan, &own);
    }
    if (document->text && config.has_queue_list && earlier->plan &&
        earlier->wanted->config->route_sections.count > 0) {
        take_present_sections(earlier);
    }
    status = lq_worse(status, lq_diags_status(&own, 0));
    lq_diags_sort(&own);
    hand_on_errors(&own, earlier->diags);
    earlier->config = lq_clone(own.arena, &config, sizeof(config));
    return status == LQ_OK && config.definitions.count > 0
               ? add_definitions(earlier, config.definitions.items,
                                 config.definitions.count)
               : status;
}

/*
 * Reads a saved plan of entries and sections. Its entries stay entries, so that
 * their former buckets are known as such. That fails if a section has taken
 * over an object of an external entry; all objects are then definitions.
 */
static enum lq_status read_saved_sections(struct lq_earlier *earlier,
                                          const struct lq_json_source *source)
{
    struct lq_diags unheard;

    lq_diags_init(&unheard, earlier->diags->arena);
    enum lq_status status =
        lq_plan_read_entries(&earlier->saved, &unheard, &earlier->plan);

    if (status != LQ_NOMEM) {
        status = add_definitions(earlier, source, 1);
    }
    if (status != LQ_OK) {
        return status;
    }
    struct lq_topology plan = *earlier->plan;

    plan.only_sections = true;
    earlier->plan = lq_clone(unheard.arena, &plan, sizeof(plan));
    return earlier->plan ? LQ_OK : LQ_NOMEM;
}

/*
 * The plan of a document: entries, in any form, or a plan saved as JSON.
 * What begins with '{' is JSON, whatever its name. Its errors are added to
 * the run, but not its warnings: they are about a plan that is being left.
 */
static enum lq_status read_plan(struct lq_earlier *earlier,
                                struct lq_document document)
{
    const struct lq_json_source source = {earlier->name, document.text,
                                          document.length};
    struct lq_diags unheard;
    json_t *root = NULL;

    if (!lq_looks_like_json(document.text, document.length)) {
        return plan_entries(earlier, &document);
    }
    if (lq_looks_like_definitions(document.text, document.length)) {
        /* with entries alone, '--definitions' is the likely intent */
        return lq_wanted_file(earlier->wanted)
                   ? plan_entries(earlier, &document)
                   : lq_error(earlier->diags,
                              &(struct lq_place){.file = earlier->name},
                              "document is a broker's definitions, not queue "
                              "entries or a plan");
    }
    lq_diags_init(&unheard, earlier->diags->arena);
    if (lq_json_parse(&source, LQ_JSON_EXACT, &unheard, &root) != LQ_OK ||
        !lq_plan_is_saved(root)) {
        document.input = LILYQ_INPUT_JSON;
        return plan_entries(earlier, &document);
    }
    earlier->saved.document = root;
    earlier->saved.file = earlier->name;
    if (json_is_true(json_object_get(root, "only_sections"))) {
        return read_saved_sections(earlier, &source);
    }
    /* a plan with definitions lists every object as definitions do */
    if (json_is_true(json_object_get(root, "definitions"))) {
        return add_definitions(earlier, &source, 1);
    }
    return lq_plan_read(&earlier->saved, earlier->diags, &unheard,
                        &earlier->plan);
}

enum lq_status lq_earlier_read(struct lq_earlier *earlier,
                               const struct lilyq_earlier *source)
{
    struct lq_diags *const diags = earlier->diags;
    struct lq_document document = {source->name, source->text, source->length,
                                   LILYQ_INPUT_AUTO};
    struct lq_file_text text = {0};
    enum lq_status status = LQ_OK;

    earlier->name = lq_shown(diags->arena, source->name);
    earlier->records = (struct lq_records_input){NULL, 0, LQ_RECORDS_EARLIER,
                                                 earlier->wanted->home_vhost};
    if (document.text) {
        document.text =
            lq_decode_text(diags->arena, document.text, &document.length);
    } else if (lq_is_directory(document.name)) {
        return plan_entries(earlier, &document);
    } else {
        status = lq_read_file(source->name, LQ_FILE_MAX_BYTES, diags, &text);
        document.text = text.bytes;
        document.length = text.length;
    }
    return status == LQ_OK ? read_plan(earlier, document) : status;
}

struct lq_array lq_vhost_pairs(const struct lq_wanted *wanted,
                               const struct lq_earlier *earlier,
                               struct lq_arena *arena)
{
    const char *const home = wanted->home_vhost;
    const struct lq_topology *const before = earlier ? earlier->plan : NULL;
    const bool several =
        before && (before->listed || wanted->first.plan->listed);
    struct lq_topology *const nothing =
        several ? lq_alloc(arena, sizeof(*nothing)) : NULL;
    struct lq_array pairs = {.item_size = sizeof(struct lq_vhost_pair)};
    struct lq_map index = {.arena = arena};

    for (const struct lq_vhost *at = &wanted->first; at; at = at->next) {
        lq_array_add(
            &pairs,
            &(struct lq_vhost_pair){*at, several ? nothing : before, false},
            arena);
    }
    if (!nothing) {
        return pairs;
    }
    *nothing = lq_wanted_nothing(wanted, NULL);
    for (size_t i = 0; i < pairs.count; ++i) {
        struct lq_vhost *const now =
            &((struct lq_vhost_pair *)pairs.items)[i].now;

        now->name = now->plan->vhost ? now->plan->vhost : home;
        lq_map_keep(&index, now->name, lq_array_at(&pairs, i));
    }
    for (const struct lq_topology *at = before; at; at = at->next) {
        struct lq_vhost_pair *const pair =
            lq_map_get(&index, at->vhost ? at->vhost : home);

        if (pair) {
            pair->before = at;
        }
    }
    for (const struct lq_topology *at = before; at; at = at->next) {
        const char *const name = at->vhost ? at->vhost : home;

        if (!lq_map_get(&index, name)) {
            lq_array_add(
                &pairs,
                &(struct lq_vhost_pair){lq_vhost_of(nothing, name), at, false},
                arena);
        }
    }
    return pairs;
}

static enum lq_status skip(void *data, const struct lq_json_element *element)
{
    (void)data;
    (void)element;
    return LQ_OK;
}

bool lq_is_saved_plan(const char *text, size_t length, struct lq_arena *arena)
{
    struct lq_diags unheard;

    lq_diags_init(&unheard, arena);
    text = lq_decode_text(arena, text, &length);
    /* the name of the format spares most files a scan */
    if (!lq_looks_like_json(text, length) ||
        !strstr(lq_strndup(arena, text, length), "lilyq-plan") ||
        lq_looks_like_definitions(text, length)) {
        return false;
    }
    json_t *const root =
        lq_json_stream_text(&(struct lq_json_source){"", text, length}, 0,
                            (struct lq_json_handler){skip, NULL}, &unheard);
    return root && lq_plan_is_saved(root);
}
