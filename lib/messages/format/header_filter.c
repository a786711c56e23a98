#include "messages/format/header_filter.h"

#include "core/base/text.h"
#include "core/model/table.h"
#include "messages/format/properties.h"

#include <inttypes.h>
#include <stdio.h>

struct header_condition {
    struct lq_bytes name;
    const char *value; /* NULL: any */
};

enum lq_status lq_header_filter_read(const char *lines, struct lq_diags *diags,
                                     struct lq_header_filter *out)
{
    lq_array_init(&out->conditions, sizeof(struct header_condition));
    while (lines) {
        const size_t length = strcspn(lines, "\n");
        const size_t name = strcspn(lines, "=\n");
        struct header_condition *const condition =
            lq_array_push(&out->conditions, diags->arena);

        if (!condition) {
            return LQ_NOMEM;
        }
        if (name == 0) {
            return lq_error(
                diags, NULL,
                "a header to select by must be NAME or NAME=VALUE, not '%.*s'",
                (int)length, lines);
        }
        condition->name = (struct lq_bytes){(const uint8_t *)lines, name};
        if (name < length) {
            condition->value =
                lq_strndup(diags->arena, lines + name + 1, length - name - 1);
        }
        lines = lines[length] ? lines + length + 1 : NULL;
    }
    return lq_arena_status(diags->arena, LQ_OK);
}

static bool equals_fraction(const struct lq_field *field, const char *text)
{
    double wanted = 0;
    double found = 0;

    if (lq_parse_double(text, &wanted) != LQ_NUMBER_OK) {
        return false;
    }
    if (field->type == LQ_FIELD_DECIMAL) {
        double divisor = 1;

        for (uint8_t scale = field->value.at[0]; scale > 0; --scale) {
            divisor *= 10;
        }
        found = (uint32_t)lq_big_endian(field->value) / divisor;
    } else {
        found = lq_big_endian_real(field->value);
        wanted = field->type == LQ_FIELD_FLOAT ? (double)(float)wanted : wanted;
    }
    return found >= wanted && found <= wanted;
}

static bool equals_value(const struct lq_field *field, const char *text)
{
    char digits[LQ_DIGITS_BYTES];
    int64_t number = 0;

    switch (field->type) {
    case LQ_FIELD_LONG_STRING:
    case LQ_FIELD_BYTES:
        return lq_bytes_equal(
            (struct lq_bytes){field->value.at + 4, field->value.length - 4},
            lq_bytes_of(text));
    case LQ_FIELD_BOOL:
        return lq_str_equal(text, field->value.at[0] ? "true" : "false");
    case LQ_FIELD_VOID:
        return lq_str_equal(text, "null");
    case LQ_FIELD_TIMESTAMP:
    case LQ_FIELD_UINT64:
        return lq_str_equal(text,
                            lq_digits(lq_big_endian(field->value), digits));
    case LQ_FIELD_FLOAT:
    case LQ_FIELD_DOUBLE:
    case LQ_FIELD_DECIMAL:
        return equals_fraction(field, text);
    default:
        return lq_field_integer(field, &number) &&
               snprintf(digits, sizeof(digits), "%" PRId64, number) > 0 &&
               lq_str_equal(text, digits);
    }
}

/* Advances `path` past a name and its dot; false if it starts otherwise. */
static bool skip_name(struct lq_bytes *path, struct lq_bytes name)
{
    const bool last = path->length == name.length;
    const size_t length = name.length + !last;

    if (name.length == 0 || path->length < name.length ||
        memcmp(path->at, name.at, name.length) != 0 ||
        (!last && (path->at[name.length] != '.' || path->length == length))) {
        return false;
    }
    *path = (struct lq_bytes){path->at + length, path->length - length};
    return true;
}

static bool meets(const struct header_condition *condition,
                  struct lq_bytes headers)
{
    struct lq_fields levels[LQ_DEPTH_MAX];
    struct lq_bytes
        paths[LQ_DEPTH_MAX]; /* the rest of the name at each level */
    size_t depth = 1;

    levels[0] = lq_fields_of(headers, true);
    paths[0] = condition->name;
    while (depth > 0) {
        struct lq_bytes path = paths[depth - 1];
        struct lq_field field;

        if (!lq_fields_next(&levels[depth - 1], &field)) {
            --depth;
            continue;
        }
        if (levels[depth - 1].named && !skip_name(&path, field.name)) {
            continue;
        }
        if (path.length == 0 &&
            (!condition->value || equals_value(&field, condition->value))) {
            return true;
        }
        if ((field.type == LQ_FIELD_TABLE || field.type == LQ_FIELD_ARRAY) &&
            depth < LQ_DEPTH_MAX) {
            levels[depth] =
                lq_fields_of(field.value, field.type == LQ_FIELD_TABLE);
            paths[depth++] = path;
        }
    }
    return false;
}

bool lq_header_filter_matches(const struct lq_header_filter *filter,
                              struct lq_bytes headers)
{
    const struct header_condition *const conditions = filter->conditions.items;
    bool met = true;

    for (size_t i = 0; i < filter->conditions.count && met; ++i) {
        met = false;
        for (size_t k = 0; k < filter->conditions.count && !met; ++k) {
            met = lq_bytes_equal(conditions[i].name, conditions[k].name) &&
                  meets(&conditions[k], headers);
        }
    }
    return met;
}
