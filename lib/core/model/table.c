#include "core/model/table.h"

#include "core/base/quantity.h"

#include <string.h>

#define NO_LENGTH SIZE_MAX

static uint32_t read_u32(const uint8_t *at)
{
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 |
           (uint32_t)at[2] << 8 | at[3];
}

/* How many bytes a value takes; NO_LENGTH: more than there are, or no type. */
static size_t value_length(uint8_t type, struct lq_bytes rest)
{
    size_t length = NO_LENGTH;

    switch ((enum lq_field_type)type) {
    case LQ_FIELD_VOID:
        length = 0;
        break;
    case LQ_FIELD_BOOL:
    case LQ_FIELD_INT8:
    case LQ_FIELD_UINT8:
        length = 1;
        break;
    case LQ_FIELD_INT16:
    case LQ_FIELD_UINT16:
        length = 2;
        break;
    case LQ_FIELD_INT32:
    case LQ_FIELD_UINT32:
    case LQ_FIELD_FLOAT:
        length = 4;
        break;
    case LQ_FIELD_DECIMAL:
        length = 5;
        break;
    case LQ_FIELD_INT64:
    case LQ_FIELD_UINT64:
    case LQ_FIELD_DOUBLE:
    case LQ_FIELD_TIMESTAMP:
        length = 8;
        break;
    case LQ_FIELD_LONG_STRING:
    case LQ_FIELD_BYTES:
    case LQ_FIELD_ARRAY:
    case LQ_FIELD_TABLE:
        length = rest.length < 4 ? NO_LENGTH : 4 + (size_t)read_u32(rest.at);
        break;
    }
    return length <= rest.length ? length : NO_LENGTH;
}

struct lq_fields lq_fields_of(struct lq_bytes value, bool is_table)
{
    struct lq_fields fields = {.named = is_table, .bad = true};

    if (value.length >= 4 && read_u32(value.at) <= value.length - 4) {
        fields.rest = (struct lq_bytes){value.at + 4, read_u32(value.at)};
        fields.bad = false;
    }
    return fields;
}

/* Moves past what was taken. */
static void skip(struct lq_bytes *from, size_t length)
{
    from->at += length;
    from->length -= length;
}

/* Takes a name with its length in front of it. */
static bool take_name(struct lq_bytes *from, struct lq_bytes *out)
{
    const size_t length = from->at[0];

    if (from->length < 1 + length) {
        return false;
    }
    *out = (struct lq_bytes){from->at + 1, length};
    skip(from, 1 + length);
    return true;
}

bool lq_fields_next(struct lq_fields *fields, struct lq_field *out)
{
    struct lq_bytes rest = fields->rest;

    *out = (struct lq_field){0};
    if (fields->bad || rest.length == 0) {
        return false;
    }
    fields->bad = true;
    if ((fields->named && !take_name(&rest, &out->name)) || rest.length == 0) {
        return false;
    }
    out->type = rest.at[0];
    skip(&rest, 1);
    const size_t length = value_length(out->type, rest);
    if (length == NO_LENGTH) {
        return false;
    }
    out->value = (struct lq_bytes){rest.at, length};
    skip(&rest, length);
    out->whole =
        (struct lq_bytes){fields->rest.at, fields->rest.length - rest.length};
    fields->rest = rest;
    fields->bad = false;
    return true;
}

bool lq_fields_find(struct lq_bytes table, const char *name,
                    struct lq_field *out)
{
    const struct lq_bytes wanted = lq_bytes_of(name);
    struct lq_fields fields = lq_fields_of(table, true);

    while (lq_fields_next(&fields, out)) {
        if (lq_bytes_equal(out->name, wanted)) {
            return true;
        }
    }
    *out = (struct lq_field){0};
    return false;
}

struct lq_bytes lq_field_text(const struct lq_field *field)
{
    return field->type == LQ_FIELD_LONG_STRING
               ? (struct lq_bytes){field->value.at + 4, field->value.length - 4}
               : (struct lq_bytes){0};
}

bool lq_field_integer(const struct lq_field *field, int64_t *out)
{
    const uint8_t *const at = field->value.at;
    uint64_t value = 0;

    if (field->type == 0 || !strchr("bBsuIilL", field->type)) {
        return false;
    }
    /* the narrow signed ones begin with their sign */
    if (strchr("bsIl", field->type) && (at[0] & 0x80) != 0) {
        value = UINT64_MAX;
    }
    for (size_t i = 0; i < field->value.length; ++i) {
        value = value << 8 | at[i];
    }
    if (field->type == LQ_FIELD_UINT64 && value > INT64_MAX) {
        return false;
    }
    *out = (int64_t)value;
    return true;
}

static bool is_odd(struct lq_bytes name)
{
    for (size_t i = 0; i < name.length; ++i) {
        if (name.at[i] <= 0x20 || name.at[i] >= 0x7f) {
            return true;
        }
    }
    return name.length == 0;
}

void lq_nest_begin(struct lq_nest *nest, struct lq_bytes table)
{
    nest->levels[0] = lq_fields_of(table, true);
    nest->depth = 1;
    nest->bad = false;
}

static enum lq_nest_step fail(struct lq_nest *nest, struct lq_field *out)
{
    *out = (struct lq_field){0};
    nest->depth = 0;
    nest->bad = true;
    return LQ_NEST_OVER;
}

enum lq_nest_step lq_nest_next(struct lq_nest *nest, struct lq_field *out)
{
    struct lq_fields *const level =
        nest->depth > 0 ? &nest->levels[nest->depth - 1] : NULL;

    *out = (struct lq_field){0};
    if (!level) {
        return LQ_NEST_OVER;
    }
    if (!lq_fields_next(level, out)) {
        if (level->bad) {
            return fail(nest, out);
        }
        --nest->depth;
        return nest->depth > 0 ? LQ_NEST_END : LQ_NEST_OVER;
    }
    if (out->type == LQ_FIELD_ARRAY || out->type == LQ_FIELD_TABLE) {
        if (nest->depth == LQ_DEPTH_MAX) {
            return fail(nest, out);
        }
        nest->levels[nest->depth++] =
            lq_fields_of(out->value, out->type == LQ_FIELD_TABLE);
    }
    return LQ_NEST_FIELD;
}

/* The bytes of a value, without its length and what is nested in it. */
static size_t own_size(const struct lq_field *field)
{
    if (field->type == LQ_FIELD_ARRAY || field->type == LQ_FIELD_TABLE) {
        return 0;
    }
    if (field->type == LQ_FIELD_LONG_STRING || field->type == LQ_FIELD_BYTES) {
        return field->value.length - 4;
    }
    return field->value.length;
}

static bool measure(struct lq_nest *nest, struct lq_extent *out)
{
    size_t value_start = 0; /* `size` before the present outermost value */

    *out = (struct lq_extent){.depth = 1};
    while (nest->depth > 0) {
        const size_t depth = nest->depth;
        struct lq_field field;

        if (lq_nest_next(nest, &field) != LQ_NEST_FIELD) {
            continue;
        }
        if (depth == 1) {
            ++out->fields;
            value_start = out->size + field.name.length;
        }
        if (nest->levels[depth - 1].named && is_odd(field.name)) {
            out->odd_name = true;
        }
        ++out->values;
        out->size += field.name.length + own_size(&field);
        out->longest_name = lq_max(out->longest_name, field.name.length);
        out->longest_value =
            lq_max(out->longest_value, out->size - value_start);
        out->depth = lq_max(out->depth, nest->depth);
    }
    return !nest->bad;
}

bool lq_table_measure(struct lq_bytes table, struct lq_extent *out)
{
    struct lq_nest nest;

    lq_nest_begin(&nest, table);
    return measure(&nest, out);
}

struct lq_extent lq_field_measure(const struct lq_field *field)
{
    struct lq_nest nest = {.levels = {{.rest = field->whole, .named = true}},
                           .depth = 1};
    struct lq_extent extent;

    (void)measure(&nest, &extent);
    return extent;
}

uint8_t *lq_put_u32(uint8_t *to, uint32_t value)
{
    *to++ = (uint8_t)(value >> 24);
    *to++ = (uint8_t)(value >> 16);
    *to++ = (uint8_t)(value >> 8);
    *to++ = (uint8_t)value;
    return to;
}

uint8_t *lq_put_bytes(uint8_t *to, struct lq_bytes bytes)
{
    if (bytes.length > 0) {
        memcpy(to, bytes.at, bytes.length);
    }
    return to + bytes.length;
}

uint8_t *lq_put_name(uint8_t *to, const char *name, enum lq_field_type type)
{
    const struct lq_bytes bytes = lq_bytes_of(name);

    *to++ = (uint8_t)bytes.length;
    to = lq_put_bytes(to, bytes);
    *to++ = (uint8_t)type;
    return to;
}

uint8_t *lq_put_string(uint8_t *to, const char *name, struct lq_bytes bytes)
{
    to = lq_put_name(to, name, LQ_FIELD_LONG_STRING);
    return lq_put_bytes(lq_put_u32(to, (uint32_t)bytes.length), bytes);
}

uint8_t *lq_put_text(uint8_t *to, const char *name, const char *value)
{
    return lq_put_string(to, name, lq_bytes_of(value));
}

uint8_t *lq_put_int32(uint8_t *to, const char *name, int32_t value)
{
    return lq_put_u32(lq_put_name(to, name, LQ_FIELD_INT32), (uint32_t)value);
}

struct lq_bytes lq_close_table(uint8_t *start, const uint8_t *end)
{
    lq_put_u32(start, (uint32_t)(end - start) - 4);
    return (struct lq_bytes){start, (size_t)(end - start)};
}
