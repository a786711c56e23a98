#include "plan/entries/load.h"

#include "core/base/ascii.h"
#include "core/base/encoding.h"
#include "core/base/file.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/model/owner_name.h"
#include "core/model/remark.h"
#include "plan/entries/ignores.h"
#include "plan/entries/consumer.h"
#include "plan/entries/directory.h"
#include "plan/entries/ini_lines.h"
#include "plan/entries/owner.h"
#include "plan/entries/yaml.h"

#include <string.h>

void lq_config_init(struct lq_config *config)
{
    *config = (struct lq_config){
        .entries.item_size = sizeof(struct lq_entry),
        .unread_entries.item_size = sizeof(struct lq_entry),
        .route_sections.item_size = sizeof(struct lq_route_section),
        .unread_route_sections.item_size = sizeof(struct lq_route_section),
        .former_dlqs.item_size = sizeof(const char *),
        .definitions.item_size = sizeof(struct lq_json_source),
        .unclear_texts.item_size = sizeof(struct lq_diag),
        .remarks.item_size = sizeof(struct lq_remark),
        .files_without_entries.item_size = sizeof(const char *),
        .fallback_consumers.item_size = sizeof(struct lq_consumer_settings),
        .consumers.item_size = sizeof(struct lq_consumer_settings)};
}

const char *lq_broker_label(struct lq_arena *arena,
                            const struct lq_broker_settings *broker)
{
    const char *const name = broker->environment;

    return name ? lq_format(arena, "[broker:%s]", lq_shown(arena, name))
                : "[broker]";
}

struct lq_broker_settings *lq_environment_find(struct lq_config *config,
                                               const char *name)
{
    struct lq_broker_settings *broker = config->broker.next;

    while (broker && !lq_str_equal(broker->environment, name)) {
        broker = broker->next;
    }
    return broker;
}

struct lq_broker_settings *lq_config_broker(struct lq_config *config,
                                            const struct lq_slice *name,
                                            struct lq_arena *arena)
{
    const char *const text =
        name->text ? lq_strndup(arena, name->text, name->length) : NULL;
    struct lq_broker_settings *last = &config->broker;

    while (text && last->next && !lq_str_equal(last->next->environment, text)) {
        last = last->next;
    }
    if (text && !last->next) {
        last->next = lq_alloc(arena, sizeof(*last->next));
        if (last->next) {
            last->next->environment = text;
            ++config->environment_count;
        }
    }
    return text && last->next ? last->next : &config->broker;
}

struct lq_remark *lq_config_add_remark(struct lq_config *config,
                                       const char *file,
                                       const struct lq_line *line,
                                       struct lq_arena *arena)
{
    struct lq_remark remark = {.place = {.file = file, .line = line->number}};
    struct lq_slice text;
    char *const copy = lq_line_directive(line, "lilyq:ignore", &text)
                           ? lq_copy(arena, text.text, text.length)
                           : NULL;

    if (!copy) {
        return NULL;
    }
    for (size_t i = 0; i < text.length; ++i) {
        if (lq_is_blank(copy[i])) {
            copy[i] = ' ';
        }
    }
    remark.text = lq_printable(arena, copy, text.length);
    return lq_array_add(&config->remarks, &remark, arena);
}

/* The content decides if the name has no extension, as that of a pipe. */
static bool is_json(const struct lq_document *document)
{
    const char *const dot = strrchr(document->name, '.');

    if (document->input != LILYQ_INPUT_AUTO) {
        return document->input == LILYQ_INPUT_JSON;
    }
    return dot && !strchr(dot, '/')
               ? lq_ascii_has_suffix(dot, ".json")
               : lq_looks_like_json(document->text, document->length);
}

/* The first byte that is neither a byte order mark nor in `skipped`; or 0. */
static char first_byte(const char *text, size_t length, const char *skipped)
{
    struct lq_lines rest;

    lq_lines_init(&rest, text, length);
    while (rest.at < rest.end && *rest.at && strchr(skipped, *rest.at)) {
        ++rest.at;
    }
    return (char)(rest.at < rest.end ? *rest.at : '\0');
}

bool lq_looks_like_json(const char *text, size_t length)
{
    return first_byte(text, length, " \t\v\f\r\n") == '{';
}

static bool begins(const struct lq_line *line, const char *mark)
{
    return lq_cut_prefix(&(struct lq_slice){line->text, line->length}, mark);
}

enum language { LANGUAGE_INI, LANGUAGE_TOML, LANGUAGE_YAML };

/*
 * The language of a document that is not JSON. The content counts before the
 * name: standard input has none, and INI may have any.
 */
static enum language find_language(const struct lq_document *document)
{
    bool is_toml = lq_ascii_has_suffix(document->name, ".toml");
    struct lq_lines lines;
    struct lq_line line;

    if (document->input != LILYQ_INPUT_AUTO) {
        return document->input == LILYQ_INPUT_TOML ? LANGUAGE_TOML
                                                   : LANGUAGE_INI;
    }
    lq_lines_init(&lines, document->text, document->length);
    while (lq_lines_next(&lines, &line)) {
        if (begins(&line, "[[") || begins(&line, "[rabbitmq") ||
            begins(&line, "rabbitmq.") || begins(&line, "[queue_client]")) {
            return LANGUAGE_TOML;
        }
        if (!is_toml &&
            (begins(&line, "---") || begins(&line, "queues:") ||
             begins(&line, "rabbitmq:") || begins(&line, "apiVersion:") ||
             begins(&line, "exchanges:"))) {
            return LANGUAGE_YAML;
        }
        if (begins(&line, "[queue:")) {
            return LANGUAGE_INI;
        }
        is_toml = is_toml && lq_header_kind_of(&line) == LQ_HEADER_UNKNOWN;
    }
    return is_toml ? LANGUAGE_TOML : LANGUAGE_INI;
}

static void load_entries(struct lq_config *config, const char *file,
                         const struct lq_document *document,
                         struct lq_diags *diags)
{
    const struct lq_place place = {.file = file};
    const char *const text = document->text;
    const size_t length = document->length;
    const bool has_brace = first_byte(text, length, "[ \t\v\f\r\n") == '{';
    enum language language = LANGUAGE_INI;
    unsigned line = 0;

    if (length > LQ_ENTRIES_MAX_BYTES) {
        lq_error(diags, &place, "must be at most %zu MiB",
                 LQ_ENTRIES_MAX_BYTES / 1024 / 1024);
    } else if ((line = lq_manifest_line(text, length, has_brace)) > 0) {
        lq_error(diags, &(struct lq_place){.file = file, .line = line},
                 "is a Kubernetes manifest for RabbitMQ's topology operator, "
                 "which lilyq reads neither as YAML nor as JSON: "
                 "once the operator has applied it, get a file from that "
                 "broker with 'lilyq export --management-url URL --vhost VHOST "
                 "> definitions.json'");
    } else if (is_json(document)) {
        lq_json_load(config, file, text, length, diags);
        lq_config_note_owner(
            config, &(struct lq_json_source){file, text, length}, diags->arena);
    } else if (lq_looks_like_json(text, length)) {
        lq_error(diags, &place,
                 "looks like JSON, but is read as INI; use '-i json' or a name "
                 "that ends in .json");
    } else if (has_brace) {
        /* as 'jq --slurp' writes it; no section's name begins with a brace */
        lq_error(diags, &place,
                 "looks like a JSON array, but must be one object: take it "
                 "out, for example with \"jq '.[0]'\"");
    } else if ((language = find_language(document)) == LANGUAGE_YAML) {
        lq_error(diags, &place,
                 "looks like YAML, which lilyq does not read: %s",
                 lq_yaml_is_convertible(text, length)
                     ? "convert it to JSON, for example with yq"
                     : "it takes queue entries, as 'lilyq init' writes them, "
                       "or definitions, as 'lilyq export' prints them");
    } else if (language == LANGUAGE_TOML) {
        const size_t without_entries = config->files_without_entries.count;

        lq_toml_load(config, file, text, length, diags);
        if (config->files_without_entries.count == without_entries) {
            config->lily_files.arena = diags->arena;
            lq_buffer_add(&config->lily_files, document->name);
            lq_buffer_add(&config->lily_files, "\n");
        }
    } else {
        lq_ini_load(config, file, text, length, diags);
    }
}

enum lq_status lq_load_text(struct lq_config *config,
                            const struct lq_document *document,
                            struct lq_diags *diags)
{
    const char *const file = lq_shown(diags->arena, document->name);
    const size_t errors = diags->error_count;
    struct lq_document decoded = *document;

    if (decoded.length <= LQ_ENTRIES_MAX_BYTES) {
        decoded.text =
            lq_decode_text(diags->arena, decoded.text, &decoded.length);
    }
    lq_diags_add_file(diags, file);
    if ((decoded.input == LILYQ_INPUT_AUTO || is_json(&decoded)) &&
        decoded.length <= LQ_ENTRIES_MAX_BYTES &&
        lq_looks_like_json(decoded.text, decoded.length) &&
        lq_looks_like_definitions(decoded.text, decoded.length)) {
        /* they are parsed later: another file may name the virtual host */
        const struct lq_json_source source = {
            file, lq_copy(diags->arena, decoded.text, decoded.length),
            decoded.length};

        if (source.text) {
            lq_array_add(&config->definitions, &source, diags->arena);
        }
        /* strstr() spares most large files a pass over their tokens */
        if (source.text && strstr(source.text, LQ_OWNER_MEMBER)) {
            lq_config_note_owner(config, &source, diags->arena);
        }
        if (source.text && strstr(source.text, LQ_IGNORE_MEMBER)) {
            lq_config_read_ignores(config, &source, diags);
        }
        lq_config_list_file(config, file, diags->arena);
        return lq_diags_status(diags, errors);
    }
    if (decoded.input == LILYQ_INPUT_BROKERS) {
        struct lq_config all;

        lq_config_init(&all);
        all.broker = config->broker;
        all.environment = config->environment;
        all.environment_count = config->environment_count;
        all.entries = config->unread_entries;
        all.route_sections = config->unread_route_sections;
        load_entries(&all, file, &decoded, diags);
        config->unread_route_sections = all.route_sections;
        config->unread_entries = all.entries;
        config->broker = all.broker;
        config->environment_count = all.environment_count;
    } else {
        config->entry_files.arena = diags->arena;
        lq_buffer_add(&config->entry_files, document->name);
        lq_buffer_add(&config->entry_files, "\n");
        load_entries(config, file, &decoded, diags);
        lq_config_list_file(config, file, diags->arena);
    }
    for (struct lq_broker_settings *broker = &config->broker; broker;
         broker = broker->next) {
        if (broker->place.file == file) {
            broker->document = lq_strdup(diags->arena, document->name);
        }
    }
    return lq_diags_status(diags, errors);
}

static enum lq_status load_file(struct lq_config *config, const char *path,
                                enum lilyq_input input, struct lq_diags *diags)
{
    struct lq_document document = {.name = path, .input = input};
    struct lq_file_text text;
    const enum lq_status status =
        lq_read_file(path, LQ_ENTRIES_MAX_BYTES, diags, &text);

    document.text = text.bytes;
    document.length = text.length;
    return status == LQ_OK ? lq_load_text(config, &document, diags) : status;
}

enum lq_status lq_load_file(struct lq_config *config, const char *path,
                            enum lilyq_input input, struct lq_diags *diags)
{
    struct lq_array files;
    enum lq_status status = LQ_OK;

    if (!lq_is_directory(path)) {
        return load_file(config, path, input, diags);
    }
    status = lq_list_entry_files(path, diags, &files);
    for (size_t i = 0; i < files.count && status != LQ_NOMEM; ++i) {
        status = lq_worse(status, load_file(config, lq_array_pointer(&files, i),
                                            input, diags));
    }
    return status;
}

enum lq_status lq_config_require_entries(const struct lq_config *config,
                                         struct lq_diags *diags)
{
    const struct lq_array *const files = &config->files_without_entries;

    /* a file of lily_files has a list of queues, or else an error of its own */
    if (files->count == 0 || config->entries.count > 0 ||
        config->has_queue_list || config->definitions.count > 0 ||
        config->lily_files.length > 0) {
        return LQ_OK;
    }
    for (size_t i = 0; i < files->count; ++i) {
        lq_report_no_queues(lq_array_pointer(files, i), diags);
    }
    return LQ_INVALID;
}
