/* Reads records from files and from the API, each into one spelling. */

#include "compare/records/kind.h"

#include "core/base/bytes.h"
#include "core/base/version.h"
#include "core/json/scan.h"
#include "core/json/stream.h"
#include "core/model/names.h"

#include <stdlib.h>
#include <string.h>

/* Global parameters that say which broker this is, or that it sets itself. */
static const char *const identity[] = {"internal_cluster_id", "cluster_name",
                                       "cluster_tags",
                                       "imported_definition_hash_value", NULL};

struct record_reader {
    struct lq_records *records;
    struct lq_diags *diags;
    struct lq_arena *arena;
    const struct lq_records_input *input; /* NULL: the API is read */
    struct lq_json_scan scan;
    struct lq_place place; /* of the current element */
};

static bool is_wanted(const struct record_reader *reader)
{
    return reader->input && reader->input->source == LQ_RECORDS_WANTED;
}

static void copy_members(json_t *to, const json_t *from,
                         const char *const *members, struct lq_arena *arena)
{
    for (; *members; ++members) {
        json_t *const value = lq_json_optional(from, *members);

        if (value) {
            lq_set_member(to, *members, json_incref(value), arena);
        }
    }
}

/* Tags are a list, or a text with commas. */
static void split_tags(json_t *fields, struct lq_arena *arena)
{
    const char *at = lq_json_get_text(fields, "tags", NULL);
    json_t *const tags = at ? lq_json_keep(json_array(), arena) : NULL;

    while (tags && *(at += strspn(at, ", "))) {
        size_t length = strcspn(at, ",");

        while (at[length - 1] == ' ') {
            --length;
        }
        if (json_array_append_new(tags, json_stringn_nocheck(at, length))) {
            lq_arena_note(arena, LQ_NOMEM);
        }
        at += length;
    }
    if (tags) {
        lq_set_member(fields, "tags", json_incref(tags), arena);
    }
}

static void add(struct record_reader *reader, enum lq_record_kind kind,
                const json_t *value)
{
    const struct lq_kind_row *const row = &lq_record_kinds[kind];
    struct lq_arena *const arena = reader->arena;
    struct lq_record *const record = lq_alloc(arena, sizeof(*record));
    json_t *const fields = lq_json_keep(json_object(), arena);
    const char *keys[] = {"", "", ""};

    if (!record || !fields) {
        return;
    }
    copy_members(fields, value, row->keys, arena);
    copy_members(fields, value, row->members, arena);
    copy_members(fields, value, row->secrets, arena);
    copy_members(fields, value, (const char *const[]){"literal", NULL}, arena);
    split_tags(fields, arena);
    for (size_t i = 0; i < 3 && row->keys[i]; ++i) {
        keys[i] = lq_json_get_text(fields, row->keys[i], "");
    }
    *record = (struct lq_record){
        kind,
        lq_record_id(kind, keys, arena),
        lq_json_get_text(fields, kind == LQ_RECORD_VHOST ? "name" : "vhost",
                         NULL),
        fields,
        reader->place,
        0};
    if (!lq_name_is_rehearsal(record->vhost)) {
        lq_array_add(&reader->records->items, &record, arena);
    }
}

/* Sets a member that is left out; takes the reference. */
static void fill_in(json_t *object, const char *key, json_t *value,
                    struct lq_arena *arena)
{
    if (lq_json_optional(object, key)) {
        json_decref(value);
    } else {
        lq_set_member(object, key, value, arena);
    }
}

/* Each limit is a record; no limits may be spelled []. */
static void add_limits(struct record_reader *reader, enum lq_record_kind kind,
                       json_t *owner, json_t *limits)
{
    const char *name = NULL;
    json_t *value = NULL;

    if (limits && !json_is_object(limits) && is_wanted(reader) &&
        (!json_is_array(limits) || json_array_size(limits) > 0)) {
        lq_error(reader->diags, &reader->place, "limits must be an object");
    }
    json_object_foreach(owner ? limits : NULL, name, value)
    {
        add(reader, kind,
            lq_json_keep(json_pack("{sOsosO}", lq_record_kinds[kind].keys[0],
                                   owner, "name", lq_json_string(name), "value",
                                   value),
                         reader->arena));
    }
}

/* The settings stand in "metadata", beside the name, or in both places. */
static void add_vhost(struct record_reader *reader, json_t *value)
{
    static const char type[] = "default_queue_type";
    const json_t *const metadata = json_object_get(value, "metadata");

    for (const char *const *key = lq_record_kinds[LQ_RECORD_VHOST].members;
         *key; ++key) {
        if (lq_json_optional(metadata, *key)) {
            fill_in(value, *key, json_incref(json_object_get(metadata, *key)),
                    reader->arena);
        }
    }
    if (metadata && reader->input && !is_wanted(reader)) {
        fill_in(value, type, json_string("undefined"), reader->arena);
    }
    if (is_wanted(reader) && lq_json_text_is(value, type, "undefined")) {
        json_object_del(value, type);
    }
    add(reader, LQ_RECORD_VHOST, value);
}

static void add_user(struct record_reader *reader, json_t *value)
{
    const json_t *const administrator = json_object_get(value, "administrator");
    const char *const password = lq_json_get_text(value, "password", "");

    if (is_wanted(reader) && !json_object_get(value, "literal") &&
        lq_is_template(password, reader->arena)) {
        lq_warning(
            reader->diags, &reader->place,
            "a template in 'password' is not replaced; only ${env:NAME} is");
    }
    if (json_is_boolean(administrator)) {
        fill_in(value, "tags",
                json_string(json_is_true(administrator) ? "administrator" : ""),
                reader->arena);
    }
    /* RabbitMQ 4.4 lists this in place of the hash, which is then unknown */
    if (!is_wanted(reader) &&
        json_is_false(json_object_get(value, "has_password"))) {
        fill_in(value, "password_hash", json_string(""), reader->arena);
    }
    add(reader, LQ_RECORD_USER, value);
    add_limits(reader, LQ_RECORD_USER_LIMIT, json_object_get(value, "name"),
               lq_json_optional(value, "limits"));
}

static void add_parameter(struct record_reader *reader, json_t *element)
{
    struct lq_arena *const arena = reader->arena;
    const struct lq_kind_row *const policy =
        &lq_record_kinds[LQ_RECORD_OPERATOR_POLICY];
    const char *const component = lq_json_get_text(element, "component", "");
    const char *const vhost = reader->input ? reader->input->vhost : NULL;
    json_t *const value = lq_json_optional(element, "value");

    fill_in(element, "vhost", lq_json_string(vhost ? vhost : "/"), arena);
    if (lq_str_equal(component, policy->component)) {
        copy_members(element, value, policy->members, arena);
        fill_in(element, "apply-to", json_string("all"), arena);
        fill_in(element, "priority", json_integer(0), arena);
        add(reader, LQ_RECORD_OPERATOR_POLICY, element);
    } else if (lq_str_equal(component,
                            lq_record_kinds[LQ_RECORD_VHOST_LIMIT].component)) {
        add_limits(reader, LQ_RECORD_VHOST_LIMIT,
                   json_object_get(element, "vhost"), value);
    } else if (!json_is_true(json_object_get(value, "internal"))) {
        add(reader, LQ_RECORD_PARAMETER, element); /* not a plugin's own */
    }
}

/* Reads an element of the list that has records of a kind. */
static void add_element(struct record_reader *reader, enum lq_record_kind kind,
                        json_t *value)
{
    if (!json_is_object(value)) {
        lq_error(reader->diags, &reader->place,
                 "an element of '%s' must be an object",
                 lq_record_kinds[kind].list);
    } else if (kind == LQ_RECORD_VHOST) {
        add_vhost(reader, value);
    } else if (kind == LQ_RECORD_USER) {
        add_user(reader, value);
    } else if (lq_str_equal(lq_record_kinds[kind].list, "parameters")) {
        add_parameter(reader, value);
    } else if (kind != LQ_RECORD_GLOBAL_PARAMETER ||
               !lq_bytes_among(lq_bytes_of(lq_json_get_text(value, "name", "")),
                               identity)) {
        add(reader, kind, value);
    }
}

/* The kinds in a list of that name, a bit for each. */
static unsigned kinds_in(const char *list)
{
    unsigned kinds = 0;

    for (unsigned i = 0; i < LQ_RECORD_KINDS; ++i) {
        kinds |= (unsigned)lq_str_equal_or_null(lq_record_kinds[i].list, list)
                 << i;
    }
    return kinds;
}

static enum lq_status take_element(void *data,
                                   const struct lq_json_element *element)
{
    struct record_reader *const reader = data;
    const unsigned kinds = kinds_in(element->key);

    lq_json_scan_element(&reader->scan);
    reader->place.line = reader->scan.line;
    if (kinds) {
        add_element(reader, (enum lq_record_kind)__builtin_ctz(kinds),
                    element->value);
    }
    return lq_arena_status(reader->arena, LQ_OK);
}

/* As the import does, takes the hashes of a file from before 3.6 for MD5. */
static void assume_md5(const struct record_reader *reader,
                       const json_t *document, size_t first)
{
    const char *const version =
        lq_json_get_text(document, "rabbitmq_version",
                         lq_json_get_text(document, "rabbit_version", ""));
    const bool old = lq_broker_does(lq_version_of(version), LQ_DOES_HASHES_MD5);

    for (size_t i = first; old && i < reader->records->items.count; ++i) {
        json_t *const fields = lq_record_at(reader->records, i)->fields;

        if (json_object_get(fields, "password_hash")) {
            fill_in(fields, "hashing_algorithm",
                    json_string("rabbit_password_hashing_md5"), reader->arena);
        }
    }
}

static void read_file(struct record_reader *reader,
                      const struct lq_json_source *file)
{
    const size_t first = reader->records->items.count;
    /* a broker may repeat a key; to allow that holds the whole file */
    const unsigned duplicates =
        reader->input->source == LQ_RECORDS_EXPORT ? LQ_JSON_DUPLICATES : 0;
    struct lq_diags syntax;
    json_t *value = NULL;
    const char *key = NULL;

    lq_diags_init(&syntax, reader->arena);
    reader->scan = lq_json_scan_of(file->text, file->length);
    reader->place.file = file->file;
    json_t *const document = lq_json_stream_text(
        file, LQ_JSON_SECRET | duplicates,
        (struct lq_json_handler){take_element, reader}, &syntax);
    if (!document) {
        reader->records->items.count = first;
        return;
    }
    json_object_foreach(document, key, value)
    {
        reader->records->shown |= kinds_in(key);
        if (kinds_in(key) && !json_is_array(value) && !json_is_null(value)) {
            struct lq_json_scan scan =
                lq_json_scan_of(file->text, file->length);

            lq_json_scan_next(&scan);
            reader->place.line = lq_json_scan_line(scan, key);
            lq_error(reader->diags, &reader->place, "'%s' must be an array",
                     key);
        }
    }
    assume_md5(reader, document, first);
}

static int by_id(const void *a, const void *b)
{
    return strcmp((*(const struct lq_record *const *)a)->id,
                  (*(const struct lq_record *const *)b)->id);
}

/* Indexes and sorts the records, of which the first with each key stays. */
static void finish(const struct record_reader *reader)
{
    struct lq_arena *const arena = reader->arena;
    struct lq_array *const list = &reader->records->items;
    struct lq_record **const items = list->items;
    size_t kept = 0;

    for (size_t i = 0; i < list->count && !arena->failed; ++i) {
        struct lq_record *const record = items[i];
        const struct lq_record *const first =
            lq_map_keep(&reader->records->by_id, record->id, record);
        const char *problem =
            is_wanted(reader)
                ? lq_record_refusal(record, lq_version_of(NULL), arena)
                : NULL;

        if (first == record) {
            items[kept++] = record;
        } else if (first && !problem && is_wanted(reader) &&
                   !json_equal(first->fields, record->fields)) {
            problem = lq_format(arena, "differs from the one at %s",
                                lq_place_text(arena, &first->place));
        }
        if (problem) {
            lq_error(reader->diags, &record->place, "%s: %s",
                     lq_record_label(record, arena), problem);
        }
    }
    list->count = kept;
    lq_array_sort(list, by_id);
    for (size_t i = 0; i < kept; ++i) {
        items[i]->index = i;
    }
}

/* Warns once of each user or vhost that records need and the files lack. */
static void warn_undefined(const struct record_reader *reader,
                           enum lq_record_kind kind)
{
    const struct lq_records *const records = reader->records;
    struct lq_map named = {.arena = reader->arena};

    for (size_t i = 0; i < records->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(records, i);
        const char *const name =
            kind == LQ_RECORD_USER ? lq_record_user(record) : record->vhost;

        if (name && !lq_str_equal(name, "/") &&
            !lq_records_find(records, kind, name, "") &&
            lq_map_keep(&named, name, record->fields) == record->fields) {
            lq_warning(
                reader->diags, &record->place,
                "%s: the %s is not defined, and must exist on the broker",
                lq_record_label(record, reader->arena),
                lq_record_kinds[kind].resource);
            lq_diags_classify(reader->diags, LILYQ_PROBLEM_MUST_EXIST, NULL);
        }
    }
}

static struct record_reader begin(struct lq_diags *diags,
                                  struct lq_records *out)
{
    *out = (struct lq_records){0};
    lq_array_init(&out->items, sizeof(struct lq_record *));
    lq_map_init(&out->by_id, diags->arena);
    return (struct record_reader){
        .records = out, .diags = diags, .arena = diags->arena};
}

enum lq_status lq_records_read(const struct lq_records_input *input,
                               struct lq_diags *diags, struct lq_records *out)
{
    const size_t errors = diags->error_count;
    struct record_reader reader = begin(diags, out);

    reader.input = input;
    out->earlier = input->source == LQ_RECORDS_EARLIER;
    out->shown =
        input->source == LQ_RECORDS_EXPORT ? 0 : (1U << LQ_RECORD_KINDS) - 1;
    for (size_t i = 0; i < input->count && !diags->arena->failed; ++i) {
        read_file(&reader, &input->files[i]);
    }
    finish(&reader);
    if (is_wanted(&reader)) {
        warn_undefined(&reader, LQ_RECORD_VHOST);
        warn_undefined(&reader, LQ_RECORD_USER);
    }
    return lq_diags_status(diags, errors);
}

void lq_records_take(json_t *lists, struct lq_diags *diags,
                     struct lq_records *out)
{
    struct record_reader reader = begin(diags, out);
    const char *key = NULL;
    json_t *list = NULL;

    json_object_foreach(lists, key, list)
    {
        const unsigned kinds = kinds_in(key);

        out->shown |= kinds;
        for (size_t i = 0; i < json_array_size(list); ++i) {
            add_element(&reader, (enum lq_record_kind)__builtin_ctz(kinds),
                        json_array_get(list, i));
        }
    }
    finish(&reader);
}
