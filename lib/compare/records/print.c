/* Records and findings as text and JSON. */

#include "compare/records/kind.h"

#include "compare/findings/finding.h"
#include "core/json/dump.h"

static void copy_members(json_t *to, const struct lq_record *record,
                         const char *const *keys, enum lq_logins kept,
                         struct lq_arena *arena)
{
    for (; *keys; ++keys) {
        json_t *const value = lq_with_logins(
            *keys, json_object_get(record->fields, *keys), kept, arena);

        if (value) {
            lq_set_member(to, *keys, json_incref(value), arena);
        }
    }
}

/* The member of that name, which becomes an empty object if it is missing. */
static json_t *object_at(json_t *object, const char *key,
                         struct lq_arena *arena)
{
    if (!json_object_get(object, key)) {
        lq_set_member(object, key, json_object(), arena);
    }
    return json_object_get(object, key);
}

/* Leaves out what is the default, on which versions differ. */
static void tidy_settings(json_t *settings)
{
    json_object_del(settings, "tracing");
    if (!json_is_true(json_object_get(settings, "protected_from_deletion"))) {
        json_object_del(settings, "protected_from_deletion");
    }
    if (lq_json_text_is(settings, "default_queue_type", "undefined")) {
        json_object_del(settings, "default_queue_type");
    }
}

/* Appends a record to its list, in the spelling that an import reads. */
static json_t *add_element(json_t *document, const struct lq_record *record,
                           enum lq_logins kept, struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    json_t *const element = lq_json_keep(json_object(), arena);

    copy_members(element, record, row->keys, kept, arena);
    if (row->component) {
        lq_set_member(element, "component", json_string(row->component), arena);
    }
    if (record->kind == LQ_RECORD_VHOST) {
        copy_members(object_at(element, "metadata", arena), record,
                     row->members, kept, arena);
        tidy_settings(json_object_get(element, "metadata"));
    } else if (record->kind == LQ_RECORD_VHOST_LIMIT) {
        lq_set_member(element, "name", json_string("limits"), arena);
    } else {
        copy_members(row->component ? object_at(element, "value", arena)
                                    : element,
                     record, row->members, kept, arena);
    }
    if (kept != LQ_LOGINS_NONE) {
        /* a valid user has a password or a hash, never both */
        if (kept == LQ_LOGINS_ALL ||
            lq_is_reference(lq_record_text(record, "password")) ||
            lq_is_reference(lq_record_text(record, "password_hash"))) {
            copy_members(element, record, row->secrets, kept, arena);
        }
        copy_members(element, record, (const char *const[]){"literal", NULL},
                     kept, arena);
    }
    if (json_array_append(json_object_get(document, row->list), element)) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    return element;
}

json_t *lq_records_document(const struct lq_records *records,
                            struct lq_arena *arena)
{
    json_t *const document = lq_json_keep(
        json_pack("{s[]s[]s[]s[]s[]s[]}", "vhosts", "users", "permissions",
                  "topic_permissions", "parameters", "global_parameters"),
        arena);
    struct lq_map users = {.arena = arena};
    struct lq_map limits = {.arena = arena}; /* the parameter of each vhost */

    for (size_t i = 0; i < records->items.count && !arena->failed; ++i) {
        const struct lq_record *const record = lq_record_at(records, i);
        json_t *values = NULL;

        if (record->kind == LQ_RECORD_USER_LIMIT) {
            values =
                object_at(lq_map_get(&users, lq_record_text(record, "user")),
                          "limits", arena);
        } else if (record->kind == LQ_RECORD_VHOST_LIMIT) {
            values = lq_map_get(&limits, record->vhost);
            values = values
                         ? values
                         : lq_map_keep(
                               &limits, record->vhost,
                               object_at(add_element(document, record,
                                                     records->printed, arena),
                                         "value", arena));
        } else if (record->kind == LQ_RECORD_USER) {
            lq_map_keep(&users, lq_record_text(record, "name"),
                        add_element(document, record, records->printed, arena));
        } else {
            add_element(document, record, records->printed, arena);
        }
        if (values) {
            lq_set_member(values, lq_record_text(record, "name"),
                          json_incref(json_object_get(record->fields, "value")),
                          arena);
        }
    }
    return arena->failed ? NULL : document;
}

json_t *lq_record_members(const struct lq_record *record,
                          struct lq_arena *arena)
{
    json_t *const members = lq_json_keep(json_object(), arena);

    copy_members(members, record, lq_record_kinds[record->kind].members,
                 LQ_LOGINS_NONE, arena);
    return members;
}

void lq_records_list(const struct lq_records *records, struct lq_arena *arena,
                     struct lq_writer *writer)
{
    for (size_t i = 0; i < records->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(records, i);
        json_t *const members = lq_record_members(record, arena);

        lq_write_texts(writer, lq_record_label(record, arena),
                       json_object_size(members) > 0 ? "  " : "",
                       json_object_size(members) > 0
                           ? lq_json_canonical(members, arena)
                           : "",
                       "\n", NULL);
    }
}

json_t *lq_record_json(const struct lq_record *record, struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    json_t *const object =
        lq_json_keep(json_pack("{ss}", "resource", row->resource), arena);

    copy_members(object, record, row->keys, LQ_LOGINS_NONE, arena);
    return object;
}

json_t *lq_record_finding_json(const struct lq_record_finding *finding,
                               struct lq_arena *arena)
{
    json_t *const object = lq_record_json(finding->record, arena);
    json_t *const rest = lq_json_keep(
        json_pack("{sssssosO?sO?ss}", "kind",
                  lq_finding_kind_name(finding->kind), "code", finding->code,
                  "field", lq_json_string(finding->field), "planned",
                  finding->planned, "actual", finding->actual, "text",
                  finding->text),
        arena);

    if (json_object_update(object, rest)) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    return object;
}
