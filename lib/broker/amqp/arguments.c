#include "broker/amqp/arguments.h"

#include "core/base/text.h"
#include "core/json/parse.h"

#include <string.h>

/* NOLINTBEGIN(misc-no-recursion): jansson limits the depth */
static amqp_field_value_t field_of(json_t *value, struct lq_arena *arena);

static amqp_array_t array_of(const json_t *list, struct lq_arena *arena)
{
    amqp_array_t array = {0};

    array.entries =
        lq_alloc_array(arena, json_array_size(list), sizeof(*array.entries));
    for (size_t i = 0; array.entries && i < json_array_size(list); ++i) {
        array.entries[array.num_entries++] =
            field_of(json_array_get(list, i), arena);
    }
    return array;
}

static amqp_table_t table_of(json_t *object, struct lq_arena *arena)
{
    amqp_table_t table = {0};

    table.entries =
        lq_alloc_array(arena, json_object_size(object), sizeof(*table.entries));
    for (void *at = json_object_iter(object); at && table.entries;
         at = json_object_iter_next(object, at)) {
        table.entries[table.num_entries++] =
            (amqp_table_entry_t){amqp_cstring_bytes(json_object_iter_key(at)),
                                 field_of(json_object_iter_value(at), arena)};
    }
    return table;
}

/* The types are those that RabbitMQ's own import chooses. */
static amqp_field_value_t field_of(json_t *value, struct lq_arena *arena)
{
    amqp_field_value_t field = {.kind = AMQP_FIELD_KIND_VOID};

    if (json_is_object(value)) {
        field.kind = AMQP_FIELD_KIND_TABLE;
        field.value.table = table_of(value, arena);
    } else if (json_is_array(value)) {
        field.kind = AMQP_FIELD_KIND_ARRAY;
        field.value.array = array_of(value, arena);
    } else if (json_is_string(value)) {
        field.kind = AMQP_FIELD_KIND_UTF8;
        field.value.bytes = amqp_cstring_bytes(json_string_value(value));
    } else if (json_is_integer(value)) {
        field.kind = AMQP_FIELD_KIND_I64;
        field.value.i64 = json_integer_value(value);
    } else if (json_is_real(value)) {
        field.kind = AMQP_FIELD_KIND_F64;
        field.value.f64 = json_real_value(value);
    } else if (json_is_boolean(value)) {
        field.kind = AMQP_FIELD_KIND_BOOLEAN;
        field.value.boolean = json_is_true(value);
    }
    return field;
}
/* NOLINTEND(misc-no-recursion) */

static amqp_table_entry_t entry_of(const struct lq_argument *argument,
                                   struct lq_arena *arena)
{
    amqp_field_value_t field = {0};

    switch (argument->type) {
    case LQ_LONGSTR:
        field.kind = AMQP_FIELD_KIND_UTF8;
        field.value.bytes = amqp_cstring_bytes(argument->text);
        break;
    case LQ_INT64:
        field.kind = AMQP_FIELD_KIND_I64;
        field.value.i64 = argument->number;
        break;
    case LQ_INT32:
        field.kind = AMQP_FIELD_KIND_I32;
        field.value.i32 = (int32_t)argument->number;
        break;
    case LQ_BOOL:
        field.kind = AMQP_FIELD_KIND_BOOLEAN;
        field.value.boolean = argument->number != 0;
        break;
    case LQ_JSON:
        field = field_of(
            lq_json_try(argument->text, strlen(argument->text), 0, arena),
            arena);
        break;
    }
    return (amqp_table_entry_t){amqp_cstring_bytes(argument->key), field};
}

amqp_table_entry_t lq_amqp_text_entry(const char *key, const char *value)
{
    return entry_of(&(struct lq_argument){key, LQ_LONGSTR, value, 0}, NULL);
}

bool lq_amqp_arguments(struct lq_link *link,
                       const struct lq_argument *arguments, size_t count,
                       const struct lq_argument *barrier, amqp_table_t *out)
{
    struct lq_arena *const arena = link->diags->arena;

    if (count + (barrier != NULL) > link->entry_capacity) {
        link->entries = lq_alloc_array(link->diags->lasting, 2 * count + 2,
                                       sizeof(*link->entries));
        link->entry_capacity = link->entries ? 2 * count + 2 : 0;
        if (!link->entries) {
            return false;
        }
    }
    *out = (amqp_table_t){0, link->entries};
    for (size_t i = 0; i < count; ++i) {
        if (!barrier || !lq_str_equal(arguments[i].key, barrier->key)) {
            out->entries[out->num_entries++] = entry_of(&arguments[i], arena);
        }
    }
    if (barrier) {
        out->entries[out->num_entries++] = entry_of(barrier, arena);
    }
    return count == 0 || !arena->failed;
}
