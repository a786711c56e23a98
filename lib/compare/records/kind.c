#include "compare/records/kind.h"

#include "core/policy/pcre.h"

#include <string.h>

const struct lq_kind_row lq_record_kinds[LQ_RECORD_KINDS] = {
    {.resource = "vhost",
     .label = "vhost %",
     .list = "vhosts",
     .path = "vhosts",
     .keys = {"name"},
     .members = {"description", "tags", "default_queue_type",
                 "protected_from_deletion", "tracing"}},
    {.resource = "user",
     .label = "user %",
     .list = "users",
     .path = "users",
     .keys = {"name"},
     .members = {"tags"},
     .secrets = {"password", "password_hash", "hashing_algorithm"}},
    {.resource = "topic-permission",
     .label = "topic permission in vhost % of user % for exchange %",
     .list = "topic_permissions",
     .path = "topic-permissions",
     .keys = {"vhost", "user", "exchange"},
     .members = {"write", "read"}},
    {.resource = "permission",
     .label = "permission in vhost % of user %",
     .list = "permissions",
     .path = "permissions",
     .keys = {"vhost", "user"},
     .members = {"configure", "write", "read"}},
    {.resource = "global-parameter",
     .label = "global parameter %",
     .list = "global_parameters",
     .path = "global-parameters",
     .keys = {"name"},
     .members = {"value"}},
    {.resource = "operator-policy",
     .label = "vhost %: operator policy %",
     .list = "parameters",
     .component = "operator_policy",
     .path = "operator-policies",
     .keys = {"vhost", "name"},
     .members = {"pattern", "apply-to", "priority", "definition"},
     .phase = LQ_RECORDS_LATE},
    {.resource = "vhost-limit",
     .label = "vhost %: limit %",
     .list = "parameters",
     .component = "vhost-limits",
     .path = "vhost-limits",
     .keys = {"vhost", "name"},
     .members = {"value"},
     .phase = LQ_RECORDS_LATE},
    {.resource = "user-limit",
     .label = "user %: limit %",
     .list = "users",
     .path = "user-limits",
     .keys = {"user", "name"},
     .members = {"value"},
     .phase = LQ_RECORDS_LATE},
    {.resource = "parameter",
     .label = "% parameter in vhost % named %",
     .list = "parameters",
     .path = "parameters",
     .keys = {"component", "vhost", "name"},
     .members = {"value"},
     .phase = LQ_RECORDS_LATE}};

/* The separator sorts before letters, and is no UTF-8. */
const char *lq_record_id(enum lq_record_kind kind, const char *const keys[3],
                         struct lq_arena *arena)
{
    return lq_format(arena, "%c%s\x01\xff%s\x01\xff%s", 'a' + (int)kind,
                     keys[0], keys[1], keys[2]);
}

const struct lq_record *lq_records_find(const struct lq_records *records,
                                        enum lq_record_kind kind,
                                        const char *first, const char *second)
{
    const char *const keys[] = {first, second, ""};

    return lq_map_get(&records->by_id,
                      lq_record_id(kind, keys, records->by_id.arena));
}

const struct lq_record *lq_records_vhost(const struct lq_records *records,
                                         const char *name)
{
    return lq_records_find(records, LQ_RECORD_VHOST, name, "");
}

bool lq_record_runs_once(const struct lq_record *record)
{
    const json_t *const value = json_object_get(record->fields, "value");
    const json_t *const after = lq_json_optional(
        value, lq_json_optional(value, "delete-after") ? "delete-after"
                                                       : "src-delete-after");

    return after && !lq_str_equal_or_null(json_string_value(after), "never") &&
           lq_str_equal(lq_record_text(record, "component"), "shovel");
}

const char *lq_record_user(const struct lq_record *record)
{
    return lq_json_get_text(
        record->fields, record->kind == LQ_RECORD_USER ? "name" : "user", NULL);
}

const char *lq_kind_label(const struct lq_kind_row *row,
                          const char *const *keys, struct lq_arena *arena)
{
    const char *at = row->label;
    const char *label = "";

    for (size_t i = 0; row->keys[i]; ++i) {
        const int length = (int)strcspn(at, "%");

        label = lq_format(arena, "%s%.*s'%s'", label, length, at, keys[i]);
        at += length + 1;
    }
    return lq_shown(arena, label);
}

const char *lq_record_label(const struct lq_record *record,
                            struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    const char *keys[LQ_COUNT_OF(row->keys)] = {NULL};

    for (size_t i = 0; row->keys[i]; ++i) {
        keys[i] = lq_record_text(record, row->keys[i]);
    }
    return lq_kind_label(row, keys, arena);
}

void lq_set_member(json_t *object, const char *key, json_t *value,
                   struct lq_arena *arena)
{
    if (json_object_set_new_nocheck(object, key, value)) {
        lq_arena_note(arena, LQ_NOMEM);
    }
}

enum lq_match lq_matches(const char *pattern, const char *text,
                         struct lq_arena *arena)
{
    return lq_regex_match(lq_regex_compile(pattern, arena), text);
}
