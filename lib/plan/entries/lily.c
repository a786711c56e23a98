#include "plan/entries/lily.h"

#include "core/base/text.h"
#include "core/json/parse.h"

#include <string.h>
#include <strings.h>

#define CELLS_MAX 1024U

/* What stands for a dot in a variable's name, and in its older form. */
#define JOINT "__"
#define LEGACY_JOINT "_"

/* What follows "LILY" and a dotted path in "NAME=value"; NULL: another name. */
static const char *after_path(const char *variable, const char *path,
                              const char *joint)
{
    const size_t gap = strlen(joint);

    if (!lq_has_prefix(variable, "LILY")) {
        return NULL;
    }
    variable += strlen("LILY");
    while (*path) {
        const size_t length = strcspn(path, ".");

        if (strncmp(variable, joint, gap) != 0 ||
            strncasecmp(variable + gap, path, length) != 0) {
            return NULL;
        }
        variable += gap + length;
        path += length + (path[length] == '.');
    }
    return variable;
}

static const char *find_spelling(char *const *variables, const char *path,
                                 const char *joint)
{
    for (; *variables; ++variables) {
        const char *const rest = after_path(*variables, path, joint);

        if (rest && *rest == '=') {
            return *variables;
        }
    }
    return NULL;
}

/* "NAME=value", or NULL. The older form counts for keys of the file only. */
static const char *find_variable(char *const *variables, const char *path,
                                 bool in_file)
{
    const char *const found = find_spelling(variables, path, JOINT);

    return found || !in_file ? found
                             : find_spelling(variables, path, LEGACY_JOINT);
}

static const char *name_of(const char *variable, struct lq_arena *arena)
{
    return lq_printable(arena, variable, strcspn(variable, "="));
}

/* For a key that the file lacks, Lily reads a quoted value as a TOML string. */
static const char *text_of(const char *variable, bool in_file,
                           struct lq_arena *arena)
{
    const char *const text = variable + strcspn(variable, "=") + 1;
    const size_t length = strlen(text);
    const char *unquoted = NULL;

    if (!in_file && *text == '"') {
        unquoted = lq_json_as_text(lq_json_try(text, length, 0, arena));
    } else if (!in_file && *text == '\'' &&
               strchr(text + 1, '\'') == text + length - 1) {
        unquoted = lq_strndup(arena, text + 1, length - 2);
    }
    return unquoted ? unquoted : text;
}

static void refuse(const char *file, const char *variable, const char *what,
                   struct lq_diags *diags)
{
    const struct lq_place place = {.file = file};

    lq_error(diags, &place,
             "%s overrides %s, which lilyq reads from files only: put the "
             "value into the file, and unset the variable",
             name_of(variable, diags->arena), what);
}

void lq_lily_refuse_topology(const char *file, char *const *variables,
                             struct lq_diags *diags)
{
    for (; *variables; ++variables) {
        if (after_path(*variables, "rabbitmq.topology", JOINT) ||
            after_path(*variables, "rabbitmq.topology.queues", LEGACY_JOINT)) {
            refuse(file, *variables, "the topology", diags);
        }
    }
}

static bool has_variables(char *const *variables, const char *table,
                          struct lq_arena *arena)
{
    for (size_t i = 0; i < LQ_CONSUMER_KEY_COUNT; ++i) {
        if (find_spelling(
                variables,
                lq_format(arena, "%s.%s", table, lq_consumer_keys[i].name),
                JOINT)) {
            return true;
        }
    }
    return false;
}

static bool is_factory(const json_t *publisher, char *const *variables,
                       struct lq_arena *arena)
{
    const char *const written = lq_json_get_text(publisher, "mode", NULL);
    const char *const variable =
        find_variable(variables, LQ_PUBLISHER_TABLE ".mode", written != NULL);
    const char *const mode =
        variable ? text_of(variable, written != NULL, arena) : written;

    return lq_str_equal_or_null(mode, "factory");
}

static void add_cells(struct lq_config *config, const char *file,
                      const json_t *cells, struct lq_diags *diags)
{
    const char *const variable = find_variable(
        config->variables, LQ_PUBLISHER_TABLE ".cells", cells != NULL);

    if (variable) {
        refuse(file, variable, "the publisher's cells", diags);
    }
    if (json_array_size(cells) > CELLS_MAX) {
        lq_error(diags, &(struct lq_place){.file = file},
                 "[" LQ_PUBLISHER_TABLE "] must have at most %u cells",
                 CELLS_MAX);
        return;
    }
    for (size_t i = 0; i < json_array_size(cells); ++i) {
        const struct lq_place place = {
            .file = file,
            .path =
                lq_format(diags->arena, LQ_PUBLISHER_TABLE ".cells[%zu]", i)};

        if (json_object_size(json_array_get(cells, i)) > 0) {
            lq_consumer_read(json_array_get(cells, i), &place, diags->arena,
                             &config->consumers);
        }
    }
}

void lq_lily_add_connections(struct lq_config *config, const char *file,
                             const json_t *publisher, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_place place = {.file = file, .path = LQ_PUBLISHER_TABLE};

    if (has_variables(config->variables, LQ_CONSUMER_TABLE, arena)) {
        place.path = LQ_CONSUMER_TABLE;
        lq_consumer_read(NULL, &place, arena, &config->consumers);
    } else if (is_factory(publisher, config->variables, arena)) {
        add_cells(config, file, json_object_get(publisher, "cells"), diags);
    } else if (publisher ||
               has_variables(config->variables, LQ_PUBLISHER_TABLE, arena)) {
        lq_consumer_read(publisher, &place, arena, &config->consumers);
    }
}

/* Lily does not start then, so neither value is known to be meant. */
static void refuse_mixture(const struct lq_consumer_settings *consumer,
                           struct lq_diags *diags)
{
    static const char *const keys[] = {"hostname", "port",     "vhost",
                                       "username", "password", NULL};
    const struct lq_consumer_value *const whole =
        lq_consumer_get(consumer, "connection_string");

    for (const char *const *key = keys; whole && *key; ++key) {
        const struct lq_consumer_value *const part =
            lq_consumer_get(consumer, *key);

        if (part && (part->is_variable || whole->is_variable)) {
            lq_error(diags, &part->place,
                     "Lily takes no '%s' beside the 'connection_string' of %s",
                     *key, lq_place_text(diags->arena, &whole->place));
        }
    }
}

void lq_lily_override(struct lq_consumer_settings *consumer,
                      char *const *variables, struct lq_diags *diags)
{
    for (size_t i = 0; i < LQ_CONSUMER_KEY_COUNT; ++i) {
        const struct lq_consumer_key *const key = &lq_consumer_keys[i];
        struct lq_consumer_value *const given = &consumer->values[i];
        const char *const variable = find_variable(
            variables,
            lq_format(diags->arena, "%s.%s", consumer->table, key->name),
            given->value.text != NULL);

        if (variable) {
            const char *const text =
                text_of(variable, given->value.text != NULL, diags->arena);
            const bool fits = key->kind != LQ_VALUE_BOOL ||
                              lq_str_equal(text, "true") ||
                              lq_str_equal(text, "false");

            *given = (struct lq_consumer_value){
                .value = {fits ? key->kind : LQ_VALUE_OTHER, text,
                          strlen(text)},
                .place = {.file = name_of(variable, diags->arena)},
                .is_variable = true};
        }
        /* Lily reads an empty vhost as the default one */
        if (given->value.text && given->value.length == 0 &&
            lq_str_equal(key->name, "vhost")) {
            given->value = (struct lq_value){LQ_VALUE_STRING, "/", 1};
        }
    }
    refuse_mixture(consumer, diags);
}
