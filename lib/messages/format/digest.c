#include "messages/format/digest.h"

#include "core/base/quantity.h"
#include "core/model/table.h"
#include "messages/format/properties.h"

#include <stdlib.h>
#include <string.h>

/* A header, and its place among all. */
struct header {
    struct lq_field field;
    size_t place;
};

static int compare_names(struct lq_bytes a, struct lq_bytes b)
{
    const size_t shorter = lq_min_size(a.length, b.length);
    const int order = shorter > 0 ? memcmp(a.at, b.at, shorter) : 0;

    return order ? order : (a.length > b.length) - (a.length < b.length);
}

static int compare_headers(const void *left, const void *right)
{
    const struct header *const a = left;
    const struct header *const b = right;
    const int order = compare_names(a->field.name, b->field.name);

    return order ? order : (a->place > b->place) - (a->place < b->place);
}

static bool is_of_broker(struct lq_bytes name)
{
    return lq_bytes_are(name, "x-delivery-count") ||
           lq_bytes_are(name, "x-acquired-count");
}

/* The headers that count, in order; returns how many there are. */
static size_t sort_headers(struct lq_bytes table, struct header *out)
{
    struct lq_fields fields = lq_fields_of(table, true);
    struct lq_field field;
    size_t count = 0;
    size_t kept = 0;

    while (lq_fields_next(&fields, &field)) {
        if (!is_of_broker(field.name)) {
            out[count] = (struct header){field, count};
            ++count;
        }
    }
    qsort(out, count, sizeof(*out), compare_headers);
    for (size_t i = 0; i < count; ++i) {
        if (kept == 0 ||
            compare_names(out[kept - 1].field.name, out[i].field.name) != 0) {
            out[kept++] = out[i];
        }
    }
    return kept;
}

/* Makes every unsigned 64-bit integer a signed one, however deep it is. */
static void sign_integers(uint8_t *bytes, size_t length)
{
    struct lq_nest nest;
    struct lq_field field;

    lq_nest_begin(&nest, (struct lq_bytes){bytes, length});
    while (lq_nest_next(&nest, &field) != LQ_NEST_OVER) {
        if (field.type == LQ_FIELD_UINT64) {
            bytes[(size_t)(field.value.at - bytes) - 1] = LQ_FIELD_INT64;
        }
    }
}

/* The headers as they count; no bytes when none do, or out of memory. */
static struct lq_bytes settle_headers(struct lq_bytes table, size_t count,
                                      struct lq_arena *arena)
{
    struct header *const headers =
        lq_alloc_array(arena, count + 1, sizeof(*headers));
    uint8_t *const bytes = lq_alloc(arena, table.length);
    const size_t kept = headers && bytes ? sort_headers(table, headers) : 0;
    uint8_t *end = NULL;

    if (kept == 0) {
        return (struct lq_bytes){NULL, 0};
    }
    end = bytes + 4;
    for (size_t i = 0; i < kept; ++i) {
        end = lq_put_bytes(end, headers[i].field.whole);
    }
    table = lq_close_table(bytes, end);
    sign_integers(bytes, table.length);
    return table;
}

/* An expiration without leading zeros, with its length in front of it. */
static struct lq_bytes settle_expiration(struct lq_bytes given,
                                         struct lq_arena *arena)
{
    uint8_t *const bytes = lq_alloc(arena, given.length + 1);
    size_t from = 1;

    if (given.length == 0 || !bytes) {
        return given;
    }
    while (from + 1 < given.length && given.at[from] == '0') {
        ++from;
    }
    bytes[0] = (uint8_t)(given.length - from);
    memcpy(bytes + 1, given.at + from, given.length - from);
    return (struct lq_bytes){bytes, 1 + given.length - from};
}

/* The properties as they count. */
static struct lq_bytes settle(struct lq_bytes given, struct lq_arena *arena)
{
    struct lq_properties properties;
    struct lq_extent extent = {.fields = 0};
    struct lq_bytes *const headers = &properties.parts[LQ_HEADERS];
    struct lq_bytes *const expiration = &properties.parts[LQ_EXPIRATION];

    if (!lq_properties_read(given, &properties) ||
        (headers->length > 0 && !lq_table_measure(*headers, &extent))) {
        return given;
    }
    *headers = settle_headers(*headers, extent.fields, arena);
    *expiration = settle_expiration(*expiration, arena);
    return lq_properties_write(&properties, arena);
}

enum lq_status lq_digest(const struct lq_message *letter,
                         struct lq_arena *arena, char out[LQ_SHA256_TEXT])
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const struct lq_bytes pieces[] = {settle(letter->properties, arena),
                                      letter->body};

    lq_sha256(pieces, 2, out);
    lq_arena_release(arena, &mark);
    return lq_arena_status(arena, LQ_OK);
}

bool lq_is_digest(const char *text)
{
    return strlen(text) == LQ_SHA256_TEXT - 1 &&
           strspn(text, "0123456789abcdef") == LQ_SHA256_TEXT - 1;
}
