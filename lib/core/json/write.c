/*
 * Successive lines mostly have the same keys. So the object of a line is kept,
 * and the next line overwrites its members for as long as the keys agree. This
 * spares jansson most of its allocating and hashing.
 */
#include "core/json/write.h"

#include <string.h>

/* Writes a value and releases it. */
static void write_value(struct lq_json *json, json_t *value)
{
    json->line.length = 0;
    lq_json_dump(&json->line, value, 0);
    json_decref(value);
    if (json->line.failed) {
        lq_writer_fail(&json->writer, LQ_NOMEM);
    } else {
        lq_write_bytes(&json->writer, json->line.bytes, json->line.length);
    }
}

static void begin_line(struct lq_json *json, const char *key)
{
    const char *const separator = json->indented ? ",\n    " : ",\n  ";

    lq_write_text(&json->writer, separator + json->first);
    json->first = false;
    if (key) {
        write_value(json, lq_json_string(key));
        lq_write_text(&json->writer, ": ");
    }
}

void lq_json_begin(struct lq_json *json, const struct lilyq_sink *sink)
{
    lq_writer_init(&json->writer, sink);
    lq_arena_init(&json->arena);
    lq_buffer_init(&json->line, &json->arena);
    lq_write_text(&json->writer, "{");
    json->root = NULL;
    json->depth = 0;
    json->first = true;
    json->indented = false;
}

void lq_json_begin_format(struct lq_json *json, const struct lilyq_sink *sink,
                          const char *format)
{
    lq_json_begin(json, sink);
    lq_json_text(json, "format", format);
    lq_json_count(json, "format_version", 1);
}

enum lq_status lq_json_end(struct lq_json *json)
{
    json_decref(json->root);
    lq_arena_free(&json->arena);
    lq_write_text(&json->writer, "\n}\n");
    return lq_writer_end(&json->writer);
}

static void indent(struct lq_json *json, const char *key, const char *bracket)
{
    begin_line(json, key);
    lq_write_text(&json->writer, bracket);
    json->first = true;
    json->indented = true;
}

static void outdent(struct lq_json *json, const char *bracket)
{
    lq_write_texts(&json->writer, json->first ? "" : "\n  ", bracket, NULL);
    json->first = false;
    json->indented = false;
}

static void drop_stale(struct lq_json_level *level)
{
    while (level->stale) {
        const char *const key = json_object_iter_key(level->stale);

        level->stale = json_object_iter_next(level->value, level->stale);
        (void)json_object_del(level->value, key);
    }
}

/* Sets a member, or appends an element. Returns jansson's status. */
static int put(struct lq_json_level *level, const char *key, json_t *value)
{
    void *const member = level->stale;

    if (!key) {
        return json_array_append_new(level->value, value);
    }
    if (member && strcmp(json_object_iter_key(member), key) == 0) {
        level->stale = json_object_iter_next(level->value, member);
        return json_object_iter_set_new(level->value, member, value);
    }
    drop_stale(level);
    return json_object_set_new_nocheck(level->value, key, value);
}

/* Adds a value to the innermost open one. Returns it, or NULL on failure. */
static json_t *insert(struct lq_json *json, const char *key, json_t *value)
{
    if (put(&json->open[json->depth - 1], key, value)) {
        lq_writer_fail(&json->writer, LQ_NOMEM);
        return NULL;
    }
    return value;
}

/* Returns what the last line had in the place of the next value, or NULL. */
static json_t *predecessor(const struct lq_json *json)
{
    return json->depth > 0
               ? json_object_iter_value(json->open[json->depth - 1].stale)
               : json->root;
}

void lq_json_value(struct lq_json *json, const char *key, json_t *value)
{
    if (json->depth > 0) {
        (void)insert(json, key, value);
    } else {
        begin_line(json, key);
        write_value(json, value);
    }
}

static void push(struct lq_json *json, const char *key, json_t *value)
{
    if (json->depth == LQ_JSON_LINE_DEPTH) {
        lq_writer_fail(&json->writer, LQ_NOMEM);
        json_decref(value);
        return;
    }
    if (json->depth > 0) {
        value = insert(json, key, value);
    } else {
        begin_line(json, key);
        json_decref(json->root);
        json->root = value;
    }
    json->open[json->depth++] =
        (struct lq_json_level){value, json_object_iter(value)};
}

void lq_json_object_end(struct lq_json *json)
{
    if (json->depth == 0) {
        return; /* a push failed */
    }
    drop_stale(&json->open[--json->depth]);
    if (json->depth == 0) {
        write_value(json, json_incref(json->root));
    }
}

void lq_json_lines_begin(struct lq_json *json, const char *key)
{
    indent(json, key, "[");
}

void lq_json_lines_end(struct lq_json *json)
{
    outdent(json, "]");
}

void lq_json_members_begin(struct lq_json *json, const char *key)
{
    indent(json, key, "{");
}

void lq_json_members_end(struct lq_json *json)
{
    outdent(json, "}");
}

void lq_json_object_begin(struct lq_json *json, const char *key)
{
    json_t *const old = predecessor(json);
    const bool reusable = json_is_object(old) && old->refcount == 1;

    push(json, key, reusable ? json_incref(old) : json_object());
}

void lq_json_array_begin(struct lq_json *json, const char *key)
{
    push(json, key, json_array());
}

void lq_json_array_end(struct lq_json *json)
{
    lq_json_object_end(json);
}

void lq_json_text(struct lq_json *json, const char *key, const char *text)
{
    json_t *const old = predecessor(json);
    const char *const was = lq_json_as_text(old);
    const bool same = was && text && strcmp(was, text) == 0 &&
                      json_string_length(old) == strlen(text);

    lq_json_value(json, key, same ? json_incref(old) : lq_json_string(text));
}

void lq_json_integer(struct lq_json *json, const char *key, int64_t number)
{
    lq_json_value(json, key, json_integer(number));
}

void lq_json_count(struct lq_json *json, const char *key, uint64_t number)
{
    lq_json_value(json, key, lq_json_unsigned(number));
}

void lq_json_number(struct lq_json *json, const char *key, const char *digits)
{
    lq_json_value(json, key, lq_json_literal(digits, strlen(digits)));
}

void lq_json_bool(struct lq_json *json, const char *key, bool value)
{
    lq_json_value(json, key, json_boolean(value));
}

void lq_json_null(struct lq_json *json, const char *key)
{
    lq_json_value(json, key, json_null());
}

void lq_json_count_or_null(struct lq_json *json, const char *key,
                           uint64_t number)
{
    lq_json_value(json, key,
                  number > 0 ? lq_json_unsigned(number) : json_null());
}
