#include "compare/vhosts/skipped.h"

#include "core/base/ascii.h"
#include "core/base/file.h"
#include "core/base/scratch.h"
#include "core/base/stream.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/removal.h"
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

/* Whether definitions declare v2's own objects, as an export or a copy does. */
static bool is_export(const struct lq_topology *plan)
{
    for (; plan; plan = plan->next) {
        for (size_t i = 0; i < plan->queue_count; ++i) {
            if (plan->queues[i].ownership != LQ_EXTERNAL &&
                lq_ascii_has_suffix(plan->queues[i].name,
                                    LQ_DEAD_LETTER_QUEUE_SUFFIX)) {
                return true;
            }
        }
        for (size_t i = 0; i < plan->exchange_count; ++i) {
            if (plan->exchanges[i].ownership != LQ_EXTERNAL &&
                lq_ascii_has_suffix(plan->exchanges[i].name,
                                    LQ_DEAD_LETTER_EXCHANGE_SUFFIX)) {
                return true;
            }
        }
    }
    return false;
}

/*
 * Whether definitions need entries: they bind a queue that they lack, or an
 * exchange of `entries`.
 */
static bool needs_entries(const struct lq_topology *plan,
                          const struct lq_array *entries,
                          struct lq_arena *arena)
{
    struct lq_map lacking = {.arena = arena}; /* set of exchanges */
    bool needs = false;

    if (is_export(plan)) {
        return false;
    }
    for (; plan; plan = plan->next) {
        for (size_t i = 0; i < plan->queue_count; ++i) {
            needs |= plan->queues[i].ownership == LQ_EXTERNAL;
        }
        for (size_t i = 0; i < plan->exchange_count; ++i) {
            if (plan->exchanges[i].ownership == LQ_EXTERNAL) {
                lq_map_keep(&lacking, plan->exchanges[i].name, plan);
            }
        }
    }
    for (size_t i = 0; i < entries->count && !needs; ++i) {
        const struct lq_entry *const entry = lq_array_at(entries, i);

        needs = !entry->broken && lq_map_get(&lacking, entry->exchange_name);
    }
    return needs;
}

/* A file that is not part of the input, loaded by itself. */
struct nearby_file {
    const char *path;
    struct lq_config config;
    const struct lq_topology *plan; /* of valid definitions or sections */
};

/* Whether both have a [broker], so that they cannot be read together. */
static bool repeats_broker(const struct lq_config *config,
                           const struct lq_config *model)
{
    return config->broker.place.file && model->broker.place.file;
}

/* Loads a file of a directory. False: it is no INI and has no definitions. */
static bool load_found(const struct lq_config *model, const char *path,
                       struct lq_arena *arena, struct nearby_file *out)
{
    struct lq_diags unheard;
    struct lq_file_text text;

    lq_diags_init(&unheard, arena);
    if (lq_ascii_has_suffix(path, ".toml") || lq_is_stream(path) ||
        lq_read_file(path, LQ_ENTRIES_MAX_BYTES, &unheard, &text) != LQ_OK ||
        (lq_ascii_has_suffix(path, ".json") &&
         !lq_looks_like_definitions(text.bytes, text.length))) {
        return false;
    }
    *out = (struct nearby_file){.path = path};
    if (load(model, path, &text, &unheard, &out->config) != LQ_OK) {
        return true;
    }
    if (has_only_sections(&out->config) || out->config.definitions.count > 0) {
        out->plan = plan_file(&out->config, model, &unheard);
    }
    return true;
}

/* Whether a file cannot be deployed by itself, but only adds to entries. */
static bool is_addition(const struct nearby_file *file,
                        const struct lq_config *model, struct lq_arena *arena)
{
    if (has_only_sections(&file->config)) {
        /* with a second [broker], it is a copy or for another environment */
        return !repeats_broker(&file->config, model);
    }
    return needs_entries(file->plan, &model->entries, arena);
}

/* Whether one of the lines of a text is `wanted`. */
static bool has_line(const char *lines, const char *wanted,
                     struct lq_arena *arena)
{
    return strstr(lq_format(arena, "\n%s\n", lines),
                  lq_format(arena, "\n%s\n", wanted));
}

/*
 * Returns a struct nearby_file * for each file that load_found() takes in a
 * directory. Leaves out the input, and the paths that `known` has on a line,
 * with or without a '!'.
 */
static struct lq_array load_directory(const struct lq_config *model,
                                      const char *directory, const char *known,
                                      struct lq_arena *arena)
{
    struct lq_array files = {.item_size = sizeof(struct nearby_file *)};
    struct lq_diags unheard;
    struct lq_array paths;

    lq_diags_init(&unheard, arena);
    if (lq_list_entry_files(directory, &unheard, &paths) != LQ_OK) {
        return files;
    }
    known = lq_name_join(arena, lq_buffer_text(&model->entry_files), known);
    for (size_t i = 0; i < paths.count; ++i) {
        const char *path = lq_array_pointer(&paths, i);
        struct nearby_file *const file = lq_alloc(arena, sizeof(*file));

        path += lq_has_prefix(path, "./") ? strlen("./") : 0;
        if (has_line(known, path, arena) ||
            has_line(known, lq_name_join(arena, "!", path), arena)) {
            continue;
        }
        if (file && load_found(model, path, arena, file)) {
            lq_array_add(&files, &file, arena);
        }
    }
    return files;
}

const struct lq_skipped_file *lq_skipped_read(const struct lq_wanted *wanted,
                                              const char *paths,
                                              struct lq_arena *arena)
{
    const struct lq_skipped_file *first = NULL;

    for (const char *rest = paths; rest && *rest;) {
        const char *const path = lq_next_part(&rest, "\n", arena);
        struct lq_skipped_file file = {lq_shown(arena, path), NULL, first};

        if (read_file(wanted->config, path, arena, &file)) {
            first = lq_clone(arena, &file, sizeof(file));
        }
    }
    return first;
}

/* The search for the files that the input lacks. */
struct unread_search {
    const struct lq_wanted *wanted;
    struct lq_diags *diags;
    struct lq_arena *scratch; /* for the files, which no result needs */
    struct lq_buffer found;   /* lines with their paths */
};

/* The owner that a file names, as it is written; or NULL. */
static const char *owner_of(const struct lq_config *config)
{
    return config->broker.owner ? config->broker.owner
                                : lq_config_owner(config);
}

/* Whether the input and a file both name an owner, and not the same. */
static bool has_other_owner(const struct lq_wanted *wanted,
                            const struct lq_config *config)
{
    const char *const theirs = owner_of(config);
    const char *const written = owner_of(wanted->config);

    /* a reference may stand for any name */
    if (!theirs || strstr(theirs, "${")) {
        return false;
    }
    if (!wanted->owner && (!written || strstr(written, "${"))) {
        return false;
    }
    return !lq_str_equal_or_null(wanted->owner, theirs) &&
           !lq_str_equal_or_null(written, theirs);
}

/* Reports a file that is part of the topology. `has` says why. */
static void refuse(struct unread_search *search, const struct nearby_file *file,
                   unsigned line, const char *has)
{
    const struct lq_place place = {
        .file = lq_shown(search->diags->arena, file->path), .line = line};

    lq_diags_add_file(search->diags, place.file);
    lq_error(search->diags, &place, "this file is not read, but %s%s", has,
             repeats_broker(&file->config, search->wanted->config)
                 ? "; to read it too, first keep [broker] in only one file"
                 : "");
    lq_buffer_add(&search->found, file->path);
    lq_buffer_add(&search->found, "\n");
}

static void refuse_sections(struct unread_search *search,
                            const struct nearby_file *file)
{
    const struct lq_route_section *const first =
        lq_array_at(&file->config.route_sections, 0);

    refuse(search, file, first->place.line,
           lq_format(search->scratch, "has %s",
                     lq_route_section_label(first, search->scratch)));
}

/* Whether a file that cannot be loaded has words of entries or definitions. */
static bool mentions_topology(const struct nearby_file *file,
                              const struct lq_file_text *text,
                              struct lq_arena *arena)
{
    static const char *const words[] = {"queues", "exchange_name",
                                        "\"exchanges\"", "\"bindings\""};
    const char *const all = lq_strndup(arena, text->bytes, text->length);

    /* valid JSON with neither entries nor definitions is another program's */
    if (lq_json_try(text->bytes, text->length, LQ_JSON_EXACT, arena)) {
        return false;
    }
    for (size_t i = 0; i < LQ_COUNT_OF(words); ++i) {
        if (strstr(all, words[i])) {
            return true;
        }
    }
    return lq_ascii_has_suffix(file->path, ".ini");
}

/*
 * Whether reading valid definitions would not change a run on entries. Even a
 * run that plans only entries takes their owner, vhost and policies.
 */
static bool adds_nothing(const struct lq_wanted *wanted,
                         const struct lq_topology *plan)
{
    if (!plan || plan->next || lq_has_removals(plan)) {
        return false;
    }
    if (plan->policy_count + plan->operator_policy_count > 0) {
        return false;
    }
    if (plan->owner && !lq_str_equal_or_null(plan->owner, wanted->owner)) {
        return false;
    }
    if (plan->vhost && !lq_str_equal(plan->vhost, "/")) {
        return false;
    }
    return wanted->entries_only || lq_topology_is_empty(plan);
}

/* Checks a file that has a default name, and so counts whatever it adds. */
static void check_default_file(struct unread_search *search, const char *path)
{
    const struct lq_config *const model = search->wanted->config;
    struct nearby_file file = {.path = path};
    const struct lq_config *const config = &file.config;
    struct lq_diags unheard;
    struct lq_file_text text;

    lq_diags_init(&unheard, search->scratch);
    if (lq_is_stream(path) || lq_is_directory(path)) {
        return;
    }
    if (lq_read_file(path, LQ_ENTRIES_MAX_BYTES, &unheard, &text) != LQ_OK) {
        refuse(search, &file, 0, "may be part of the topology");
        return;
    }
    const bool is_valid =
        load(model, path, &text, &unheard, &file.config) == LQ_OK;
    const bool has_objects =
        config->entries.count > 0 || config->definitions.count > 0;

    if (has_objects && has_other_owner(search->wanted, config)) {
        return;
    }
    /* the input has another file of settings in its place */
    if (repeats_broker(config, model) && (config->route_sections.count == 0 ||
                                          model->route_sections.count > 0)) {
        return;
    }
    if (config->entries.count > 0) {
        const struct lq_entry *const first = lq_array_at(&config->entries, 0);

        refuse(search, &file, first->place.line, "has entries");
    } else if (config->route_sections.count > 0) {
        refuse_sections(search, &file);
    } else if (config->definitions.count > 0) {
        file.plan = model->entries.count > 0
                        ? plan_file(config, model, &unheard)
                        : NULL;
        if (!is_export(file.plan) && !adds_nothing(search->wanted, file.plan)) {
            refuse(search, &file, 0, "has definitions");
        }
    } else if (config->broker.place.file || config->broker.next) {
        refuse(search, &file, config->broker.place.line,
               "has the settings of the entries");
    } else if (!is_valid && mentions_topology(&file, &text, search->scratch)) {
        refuse(search, &file, 0, "may be part of the topology");
    }
}

/* Adds the names of the queues that a loaded file declares to a set. */
static void add_queues(struct lq_map *set, const struct lq_config *config,
                       const struct lq_topology *plan)
{
    for (size_t i = 0; i < config->entries.count; ++i) {
        const struct lq_entry *const entry = lq_array_at(&config->entries, i);

        if (entry->broken) {
            continue;
        }
        lq_map_keep(set, entry->name, set);
        if (entry->renamed_from) {
            lq_map_keep(set, entry->renamed_from, set);
        }
    }
    for (; plan; plan = plan->next) {
        for (size_t i = 0; i < plan->queue_count; ++i) {
            if (plan->queues[i].ownership != LQ_EXTERNAL) {
                lq_map_keep(set, plan->queues[i].name, set);
            }
        }
    }
}

/* The names of the queues that a file binds without declaring them. */
static struct lq_array bound_queues(const struct nearby_file *file,
                                    struct lq_arena *arena)
{
    const struct lq_array *const sections = &file->config.route_sections;
    struct lq_array names = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < sections->count; ++i) {
        const struct lq_route_section *const section = lq_array_at(sections, i);

        if (section->kind == LQ_SECTION_BINDINGS) {
            lq_array_add(&names, &section->name, arena);
        }
    }
    for (const struct lq_topology *at = file->plan; at; at = at->next) {
        for (size_t i = 0; i < at->queue_count; ++i) {
            if (at->queues[i].ownership == LQ_EXTERNAL) {
                lq_array_add(&names, &at->queues[i].name, arena);
            }
        }
    }
    return names;
}

/*
 * Whether an addition is for another topology: it binds queues, and all of them
 * are in the set `theirs`, and none in `ours`.
 */
static bool adds_to_other_files(const struct nearby_file *file,
                                const struct lq_map *ours,
                                const struct lq_map *theirs)
{
    const struct lq_array names = bound_queues(file, ours->arena);

    for (size_t i = 0; i < names.count; ++i) {
        const char *const name = lq_array_pointer(&names, i);

        if (lq_map_get(ours, name) || !lq_map_get(theirs, name)) {
            return false;
        }
    }
    return names.count > 0;
}

/* Checks the files of a directory, of which only additions count. */
static void check_directory(struct unread_search *search, const char *directory,
                            const char *known)
{
    const struct lq_config *const model = search->wanted->config;
    const struct lq_array files =
        load_directory(model, directory, known, search->scratch);
    struct lq_map ours = {.arena = search->scratch};
    struct lq_map theirs = {.arena = search->scratch};

    add_queues(&ours, model, NULL);
    for (size_t i = 0; i < files.count; ++i) {
        const struct nearby_file *const file = lq_array_pointer(&files, i);

        if (!is_export(file->plan)) {
            add_queues(&theirs, &file->config, file->plan);
        }
    }
    for (size_t i = 0; i < files.count; ++i) {
        const struct nearby_file *const file = lq_array_pointer(&files, i);

        if (!is_addition(file, model, search->scratch) ||
            has_other_owner(search->wanted, &file->config) ||
            adds_to_other_files(file, &ours, &theirs)) {
            continue;
        }
        if (has_only_sections(&file->config)) {
            refuse_sections(search, file);
        } else if (!adds_nothing(search->wanted, file->plan)) {
            refuse(search, file, 0, "has further bindings of the entries");
        }
    }
}

const char *lq_skipped_refuse(const struct lq_wanted *wanted, const char *paths,
                              struct lq_diags *diags)
{
    struct lq_arena scratch = lq_scratch_of(diags->arena);
    struct unread_search search = {wanted, diags, &scratch,
                                   .found.arena = diags->arena};
    bool has_directory = false;

    for (const char *rest = paths; rest && *rest;) {
        const char *const path = lq_next_part(&rest, "\n", &scratch);

        if (lq_ascii_has_suffix(path, "/")) {
            has_directory = true;
            check_directory(&search, path, paths);
        } else if (!has_directory || *path != '!') {
            check_default_file(&search, path);
        }
    }
    lq_arena_free(&scratch);
    return search.found.length > 0 ? lq_buffer_text(&search.found) : NULL;
}
