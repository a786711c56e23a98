#include "compare/vhosts/skipped.h"

#include "core/base/ascii.h"
#include "core/base/file.h"
#include "core/base/stream.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "plan/definitions/sections.h"
#include "plan/entries/directory.h"
#include "plan/entries/owner.h"

#include <string.h>

/* Loads a file by itself, with the parser and the environment of `model`. */
static enum lq_status load(const struct lq_config *model, const char *path,
                           const struct lq_file_text *text,
                           struct lq_diags *diags, struct lq_config *out)
{
    lq_config_init(out);
    out->toml_parser = model->toml_parser;
    out->environment = model->environment;
    return lq_load_text(out,
                        &(struct lq_document){path, text->bytes, text->length,
                                              LILYQ_INPUT_AUTO},
                        diags);
}

/* Whether a loaded file has sections of further bindings, and no entry. */
static bool has_only_sections(const struct lq_config *config)
{
    return config->route_sections.count > 0 && config->entries.count == 0;
}

/* Plans a loaded file with the settings of `model`; NULL if it has errors. */
static const struct lq_topology *plan_file(const struct lq_config *config,
                                           const struct lq_config *model,
                                           struct lq_diags *diags)
{
    static const struct lq_topology no_entries;
    const struct lq_topology *plan = NULL;
    struct lq_wanted wanted = {
        .config = config,
        .settings = model,
        .owner = lq_config_owner(config),
        .definitions = {.all_vhosts = true, .earlier = true}};

    if (has_only_sections(config)) {
        plan = lq_sections_plan(&config->route_sections, &no_entries, diags);
    } else if (lq_wanted_plan(&wanted, diags) == LQ_OK) {
        plan = wanted.first.all;
    }
    return diags->error_count == 0 ? plan : NULL;
}

/* Fills in `plan`. False if the file is about something else than RabbitMQ. */
static bool read_file(const struct lq_config *model, const char *path,
                      struct lq_arena *arena, struct lq_skipped_file *out)
{
    struct lq_config config;
    struct lq_diags unheard;
    struct lq_file_text text;

    lq_diags_init(&unheard, arena);
    if (lq_read_file(path, LQ_ENTRIES_MAX_BYTES, &unheard, &text) != LQ_OK) {
        return true;
    }
    if (load(model, path, &text, &unheard, &config) == LQ_OK) {
        out->plan = plan_file(&config, model, &unheard);
    }
    return out->plan || config.definitions.count > 0 ||
           config.route_sections.count > 0 ||
           (lq_ascii_has_suffix(path, ".json") &&
            !lq_json_try(text.bytes, text.length, LQ_JSON_EXACT, arena)) ||
           strstr(lq_strndup(arena, text.bytes, text.length), "queues");
}

/*
 * Whether definitions need entries: they bind a queue that they lack, or an
 * exchange of `entries`. An export or a saved copy declares v2's own objects.
 */
static bool needs_entries(const struct lq_topology *plan,
                          const struct lq_array *entries,
                          struct lq_arena *arena)
{
    struct lq_map lacking = {.arena = arena}; /* set of exchanges */
    bool needs = false;

    for (; plan; plan = plan->next) {
        for (size_t i = 0; i < plan->queue_count; ++i) {
            const struct lq_queue *const queue = &plan->queues[i];

            if (queue->ownership == LQ_EXTERNAL) {
                needs = true;
            } else if (lq_ascii_has_suffix(queue->name,
                                           LQ_DEAD_LETTER_QUEUE_SUFFIX)) {
                return false;
            }
        }
        for (size_t i = 0; i < plan->exchange_count; ++i) {
            const struct lq_exchange *const exchange = &plan->exchanges[i];

            if (exchange->ownership == LQ_EXTERNAL) {
                lq_map_keep(&lacking, exchange->name, plan);
            } else if (lq_ascii_has_suffix(exchange->name,
                                           LQ_DEAD_LETTER_EXCHANGE_SUFFIX)) {
                return false;
            }
        }
    }
    for (size_t i = 0; i < entries->count && !needs; ++i) {
        const struct lq_entry *const entry = lq_array_at(entries, i);

        needs = !entry->broken && lq_map_get(&lacking, entry->exchange_name);
    }
    return needs;
}

/* As read_file(); false unless the file only adds to entries. */
static bool read_addition(const struct lq_config *model, const char *path,
                          struct lq_arena *arena, struct lq_skipped_file *out)
{
    struct lq_config config;
    struct lq_diags unheard;
    struct lq_file_text text;

    lq_diags_init(&unheard, arena);
    if (lq_ascii_has_suffix(path, ".toml") || lq_is_stream(path) ||
        lq_read_file(path, LQ_ENTRIES_MAX_BYTES, &unheard, &text) != LQ_OK ||
        (lq_ascii_has_suffix(path, ".json") &&
         !lq_looks_like_definitions(text.bytes, text.length))) {
        return false;
    }
    const enum lq_status status = load(model, path, &text, &unheard, &config);
    /* a second [broker] could not be deployed with the input: it is a copy */
    const bool adds_sections =
        has_only_sections(&config) &&
        !(config.broker.place.file && model->broker.place.file);

    if (status == LQ_OK && (adds_sections || config.definitions.count > 0)) {
        out->plan = plan_file(&config, model, &unheard);
    }
    return adds_sections || needs_entries(out->plan, &model->entries, arena);
}

/* Whether one of the lines of a text is `wanted`. */
static bool has_line(const char *lines, const char *wanted,
                     struct lq_arena *arena)
{
    return strstr(lq_format(arena, "\n%s\n", lines),
                  lq_format(arena, "\n%s\n", wanted));
}

/*
 * Puts the additions in a directory before `*first`, but for the paths that
 * `known` has on a line, with or without a '!'.
 */
static void read_directory(const struct lq_config *model, const char *directory,
                           const char *known, struct lq_arena *arena,
                           const struct lq_skipped_file **first)
{
    struct lq_diags unheard;
    struct lq_array paths;

    lq_diags_init(&unheard, arena);
    if (lq_list_entry_files(directory, &unheard, &paths) != LQ_OK) {
        return;
    }
    for (size_t i = 0; i < paths.count; ++i) {
        const char *path = lq_array_pointer(&paths, i);

        path += lq_has_prefix(path, "./") ? strlen("./") : 0;
        struct lq_skipped_file file = {lq_shown(arena, path), NULL, *first,
                                       true};
        if (!has_line(known, path, arena) &&
            !has_line(known, lq_name_join(arena, "!", path), arena) &&
            read_addition(model, path, arena, &file)) {
            *first = lq_clone(arena, &file, sizeof(file));
        }
    }
}

const struct lq_skipped_file *lq_skipped_read(const struct lq_wanted *wanted,
                                              const char *paths,
                                              struct lq_arena *arena)
{
    const struct lq_config *const model = wanted->config;
    const struct lq_skipped_file *first = NULL;
    bool has_directory = false;

    for (const char *rest = paths; rest && *rest;) {
        const char *const path = lq_next_part(&rest, "\n", arena);
        struct lq_skipped_file file = {lq_shown(arena, path), NULL, first,
                                       false};

        if (has_directory && *path == '!') {
            continue;
        }
        if (lq_ascii_has_suffix(path, "/")) {
            has_directory = true;
            read_directory(
                model, path,
                lq_name_join(arena, lq_buffer_text(&model->entry_files), paths),
                arena, &first);
        } else if (read_file(model, path, arena, &file)) {
            first = lq_clone(arena, &file, sizeof(file));
        }
    }
    return first;
}
