/*
 * Reads the framework's lily.toml. The caller's parser turns it into JSON, the
 * JSON reader checks the entries, and this file then replaces each JSON path by
 * its line.
 */
#include "plan/entries/load.h"

#include "core/base/ascii.h"
#include "core/base/buffer.h"
#include "core/base/map.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "plan/entries/consumer.h"
#include "plan/entries/ini_lines.h"
#include "plan/entries/lily.h"
#include "plan/entries/lily_keys.h"
#include "plan/entries/toml_limits.h"

#include <string.h>

#define TOML_MAX_MIB 8U

/* Longer paths are of no key, and their lines are not kept. */
#define PATH_MAX_BYTES 128U

struct toml_reader {
    struct lq_config *config;
    struct lq_diags *diags;
    const char *file;
    struct lq_lines start; /* the text, before its first line */
    struct lq_buffer json;
    struct lq_map lines;   /* unsigned, by printable path */
    struct lq_array paths; /* const char *, the keys of `lines` */
};

static int take_json(void *data, const char *bytes, size_t length)
{
    struct toml_reader *const reader = data;

    return lq_buffer_write(&reader->json, bytes, length);
}

static void take_place(void *data, unsigned line, const char *path)
{
    struct toml_reader *const reader = data;
    struct lq_arena *const arena = reader->diags->arena;
    unsigned *const slot =
        strlen(path) <= PATH_MAX_BYTES ? lq_alloc(arena, sizeof(*slot)) : NULL;

    if (slot) {
        const char *const shown = lq_shown(arena, path);

        *slot = line;
        lq_map_keep(&reader->lines, shown, slot);
        lq_array_add(&reader->paths, &shown, arena);
    }
}

static void take_comment(void *data, unsigned line, const char *text)
{
    const struct toml_reader *const reader = data;
    const struct lq_line comment = {
        .text = text, .length = strcspn(text, "\r"), .number = line};

    lq_config_add_remark(reader->config, reader->file, &comment,
                         reader->diags->arena);
}

/* What to add to a syntax error in a line that was written as INI; or "". */
static const char *advise_syntax(const struct toml_reader *reader,
                                 unsigned number)
{
    enum lq_header_kind section = LQ_HEADER_UNKNOWN;
    struct lq_lines lines = reader->start;
    struct lq_line line;

    while (lq_lines_next(&lines, &line) && line.number <= number) {
        if (line.length == 0) {
            continue;
        }
        if (line.number == number && *line.text == ';') {
            return "; a comment begins with '#'";
        }
        if (*line.text == '[') {
            section = lq_header_kind_of(&line);
        }
    }
    return section != LQ_HEADER_UNKNOWN && section != LQ_HEADER_QUEUE
               ? "; this section belongs in " LQ_INI_BESIDE
               : "";
}

/* A parser may quote the value at fault, which may be a password. */
static void take_error(void *data, unsigned line, const char *text)
{
    static const char preamble[] = "Error while parsing ";
    const struct toml_reader *const reader = data;
    const struct lq_place place = {.file = reader->file, .line = line};
    const char *const cause =
        text + (lq_has_prefix(text, preamble) ? strlen(preamble) : 0);
    const char *const saw = strstr(cause, ", saw ");
    const char *const cut = saw ? saw : strstr(cause, ": '");

    lq_error(reader->diags, &place, "invalid TOML: %s%s%s",
             lq_printable(reader->diags->arena, cause,
                          cut ? (size_t)(cut - cause) : strlen(cause)),
             cut && !saw ? strrchr(cut, '\'') + 1 : "",
             advise_syntax(reader, line));
}

/* Reports the first line that must not reach the parser, and returns false. */
static bool check_lines(const struct toml_reader *reader)
{
    struct lq_lines lines = reader->start;
    struct lq_line line;

    while (lq_lines_next(&lines, &line)) {
        const struct lq_place place = {
            .file = reader->file, .line = line.number, .column = line.column};

        if (line.fault != LQ_LINE_OK && line.fault != LQ_LINE_LONG) {
            lq_error(reader->diags, &place, "%s",
                     lq_line_fault_text(reader->diags->arena, &line));
            return false;
        }
    }
    return true;
}

/* 0: the document has no such path. */
static unsigned line_of(const struct toml_reader *reader, const char *path)
{
    const unsigned *const line = path ? lq_map_get(&reader->lines, path) : NULL;

    return line ? *line : 0;
}

static void locate(const struct toml_reader *reader, struct lq_place *place)
{
    place->line = line_of(reader, place->path);
    place->column = 0;
    if (place->line) {
        place->path = NULL;
    }
}

/* Completes the file's connections, which are the consumers from `first` on. */
static void load_connections(const struct toml_reader *reader,
                             const json_t *publisher, size_t first)
{
    struct lq_config *const config = reader->config;

    if (config->variables) {
        lq_lily_refuse_topology(reader->file, config->variables, reader->diags);
    }
    if (config->variables && first == config->consumers.count) {
        lq_lily_add_connections(config, reader->file, publisher, reader->diags);
    }
    for (size_t i = first; i < config->consumers.count; ++i) {
        struct lq_consumer_settings *const consumer =
            lq_array_at(&config->consumers, i);

        consumer->is_default = true;
        for (size_t key = 0; key < LQ_CONSUMER_KEY_COUNT; ++key) {
            locate(reader, &consumer->values[key].place);
        }
        if (config->variables) {
            lq_lily_override(consumer, config->variables, reader->diags);
        }
        lq_consumer_check(consumer, reader->diags);
    }
}

/* Returns whether the file has a list of queues. */
static bool load_entries(const struct toml_reader *reader)
{
    struct lq_config *const config = reader->config;
    const struct lq_array *const problems = &reader->diags->items;
    const size_t first_problem = problems->count;
    const size_t first_entry = config->entries.count;
    const bool has_list =
        lq_json_load_toml(config, reader->file, lq_buffer_text(&reader->json),
                          reader->json.length, reader->diags);

    for (size_t i = first_problem; i < problems->count; ++i) {
        struct lq_diag *const problem = lq_array_at(problems, i);
        const char *const path = problem->place.path;

        /* A problem that is about no entry has its path as its only subject. */
        locate(reader, &problem->place);
        if (problem->place.line && *problem->text != '[') {
            problem->text =
                lq_format(reader->diags->arena, "%s: %s", path, problem->text);
        }
    }
    for (size_t i = first_entry; i < config->entries.count; ++i) {
        struct lq_entry *const entry = lq_array_at(&config->entries, i);

        for (enum lq_entry_field field = 0; field < LQ_FIELD_COUNT; ++field) {
            if (entry->given & lq_field_bit(field)) {
                entry->lines[field] = line_of(
                    reader,
                    lq_field_place(entry, field, reader->diags->arena).path);
            }
        }
        locate(reader, &entry->place);
        entry->in_lily_file = true;
    }
    return has_list;
}

/*
 * Whether Lily's file, or a stream that stands for it, has no key at all, as
 * after a failed template. Another tool's TOML file may well be empty.
 */
static bool is_emptied(const struct toml_reader *reader)
{
    const char *const slash = strrchr(reader->file, '/');
    const char *const name = slash ? slash + 1 : reader->file;

    return reader->paths.count == 0 &&
           (strstr(name, "lily") || !lq_ascii_has_suffix(name, ".toml"));
}

static void load_values(const struct toml_reader *reader)
{
    struct lq_config *const config = reader->config;
    struct lq_diags *const diags = reader->diags;
    const size_t errors = diags->error_count;
    const size_t first = config->consumers.count;
    const bool has_list = load_entries(reader);
    json_t *const values =
        lq_json_try(lq_buffer_text(&reader->json), reader->json.length,
                    LQ_JSON_BINARY, diags->arena);
    const json_t *const publisher = json_object_get(values, LQ_PUBLISHER_TABLE);
    const struct lq_toml_document document = {reader->file, values,
                                              &reader->paths, &reader->lines};

    lq_lily_check_keys(&document, diags);
    if (!config->is_earlier) {
        lq_lily_refuse_misplaced(&document, diags);
    }
    /* if the run went on without this file, sync would delete its queues */
    if (is_emptied(reader) && !has_list && diags->error_count == errors) {
        lq_report_no_queues(reader->file, diags);
    }
    /* Lily's variables say nothing about a file such as Cargo.toml */
    if (has_list || publisher || config->consumers.count > first) {
        load_connections(reader, publisher, first);
    }
    (void)json_object_clear(values); /* frees it before the arena would */
    if (has_list || diags->error_count > errors) {
        return;
    }
    lq_array_add(&config->files_without_entries, &reader->file, diags->arena);
    for (size_t i = first; i < config->consumers.count; ++i) {
        lq_array_add(&config->fallback_consumers,
                     lq_array_at(&config->consumers, i), diags->arena);
    }
    config->consumers.count = first;
}

/*
 * Ties the remarks from `next` on to their own line or the next one with a key.
 * TOML has no [defaults]: a line above the first entry stands for the file.
 */
static void tie_remarks(const struct toml_reader *reader, size_t next)
{
    struct lq_remark *const remarks = reader->config->remarks.items;
    const size_t count = reader->config->remarks.count;
    const unsigned nested = line_of(reader, "rabbitmq.topology.queues[0]");
    const unsigned first_entry = nested ? nested : line_of(reader, "queues[0]");
    struct lq_lines lines = reader->start;
    struct lq_line line;

    while (next < count && lq_lines_next(&lines, &line)) {
        if (line.length == 0 || lq_line_is_comment(&line)) {
            continue;
        }
        for (; next < count && remarks[next].place.line <= line.number;
             ++next) {
            remarks[next].line = line.number;
            remarks[next].for_file = line.number < first_entry;
        }
    }
}

void lq_toml_load(struct lq_config *config, const char *file, const char *text,
                  size_t length, struct lq_diags *diags)
{
    const struct lq_place place = {.file = file};
    struct toml_reader reader = {
        .config = config, .diags = diags, .file = file};

    lq_lines_init(&reader.start, text, length);
    lq_buffer_init(&reader.json, diags->arena);
    lq_array_init(&reader.paths, sizeof(const char *));
    lq_map_init(&reader.lines, diags->arena);
    if (!config->toml_parser) {
        lq_error(diags, &place,
                 "looks like TOML, which this build does not read: convert it "
                 "to JSON, as with 'tomlq . lily.toml > lily.json'");
    } else if (length > (size_t)TOML_MAX_MIB * 1024 * 1024) {
        lq_error(diags, &place, "TOML must be at most %u MiB", TOML_MAX_MIB);
    } else if (check_lines(&reader) &&
               lq_toml_fits(file, text, length, diags)) {
        const struct lilyq_toml_handler handler = {
            take_json, take_place, take_comment, take_error, &reader};
        const size_t first_remark = config->remarks.count;
        const size_t errors = diags->error_count;

        if (!config->toml_parser(text, length, &handler)) {
            lq_arena_note(diags->arena, LQ_NOMEM);
        }
        if (lq_diags_status(diags, errors) == LQ_OK) {
            load_values(&reader);
            tie_remarks(&reader, first_remark);
        }
    }
}
