#include "messages/format/line_kind.h"

#include "core/base/text.h"
#include "core/model/table.h"
#include "messages/format/properties.h"

static const struct lq_field_row rows[] = {
    {LQ_FIELD_VOID, LQ_KIND_NOTHING, 0, "void"},
    {LQ_FIELD_BOOL, LQ_KIND_TRUTH, 1, "bool"},
    {LQ_FIELD_INT8, LQ_KIND_SIGNED, 1, "int8"},
    {LQ_FIELD_UINT8, LQ_KIND_UNSIGNED, 1, "uint8"},
    {LQ_FIELD_INT16, LQ_KIND_SIGNED, 2, "int16"},
    {LQ_FIELD_UINT16, LQ_KIND_UNSIGNED, 2, "uint16"},
    {LQ_FIELD_INT32, LQ_KIND_SIGNED, 4, "int32"},
    {LQ_FIELD_UINT32, LQ_KIND_UNSIGNED, 4, "uint32"},
    {LQ_FIELD_INT64, LQ_KIND_SIGNED, 8, "int64"},
    {LQ_FIELD_UINT64, LQ_KIND_UNSIGNED, 8, "uint64"},
    {LQ_FIELD_FLOAT, LQ_KIND_REAL, 4, "float"},
    {LQ_FIELD_DOUBLE, LQ_KIND_REAL, 8, "double"},
    {LQ_FIELD_DECIMAL, LQ_KIND_DECIMAL, 5, "decimal"},
    {LQ_FIELD_TIMESTAMP, LQ_KIND_UNSIGNED, 8, "timestamp"},
    {LQ_FIELD_LONG_STRING, LQ_KIND_TEXT, 0, "longstr"},
    {LQ_FIELD_BYTES, LQ_KIND_TEXT, 0, "bytes"},
    {LQ_FIELD_ARRAY, LQ_KIND_LIST, 0, "array"},
    {LQ_FIELD_TABLE, LQ_KIND_LIST, 0, "table"},
};

const struct lq_field_row *lq_field_row(uint8_t type)
{
    const struct lq_field_row *row = rows;

    while (row->type != (char)type) {
        ++row;
    }
    return row;
}

const struct lq_field_row *lq_field_row_named(const char *word)
{
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        if (lq_str_equal(rows[i].word, word)) {
            return &rows[i];
        }
    }
    return NULL;
}

enum lq_kind lq_property_kind(size_t property)
{
    switch (property) {
    case LQ_HEADERS:
        return LQ_KIND_LIST;
    case LQ_DELIVERY_MODE:
    case LQ_PRIORITY:
    case LQ_TIMESTAMP:
        return LQ_KIND_UNSIGNED;
    default:
        return LQ_KIND_TEXT;
    }
}
