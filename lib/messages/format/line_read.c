#include "messages/format/line.h"

#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/json/check.h"
#include "messages/format/digest.h"
#include "messages/format/line_kind.h"

#include <string.h>

/* A message that is being put together again. */
struct building {
    struct lq_arena *arena;
    struct lq_buffer bytes; /* of the table under way */
    struct {
        json_t *list;
        size_t next;  /* index in it */
        size_t start; /* of its content */
        bool named;
    } levels[LQ_DEPTH_MAX];
    size_t depth;
    struct lq_json_check check; /* for paths */
    const char *fault; /* the path of the first wrong value; NULL: none */
};

/* Notes a wrong value, named as for lq_check_path(). Returns false. */
static bool fail(struct building *building, const json_t *value,
                 const char *key)
{
    if (!building->fault) {
        building->fault = lq_check_path(&building->check, value, key);
    }
    return false;
}

/* The bytes of a text, or of {"base64": "..."}. */
static bool take_bytes(struct building *building, const json_t *node,
                       struct lq_bytes *out)
{
    const json_t *const coded = json_object_get(node, "base64");
    const char *text = lq_json_as_text(node);

    if (text) {
        *out =
            (struct lq_bytes){(const uint8_t *)text, json_string_length(node)};
        return true;
    }
    text = lq_json_as_text(coded);
    return text && strlen(text) == json_string_length(coded) &&
           lq_base64_read(text, building->arena, out);
}

/* The same for a member; a missing one is the fault of its object. */
static bool take_member(struct building *building, const json_t *object,
                        const char *key, struct lq_bytes *out)
{
    const json_t *const value = json_object_get(object, key);

    return take_bytes(building, value, out) ||
           fail(building, object, value ? key : NULL);
}

static struct lq_bytes built(const struct building *building)
{
    return (struct lq_bytes){(const uint8_t *)building->bytes.bytes,
                             building->bytes.length};
}

static void put(struct building *building, struct lq_bytes bytes)
{
    if (bytes.length > 0) {
        lq_buffer_add_bytes(&building->bytes, (const char *)bytes.at,
                            bytes.length);
    }
}

static void put_number(struct building *building, uint64_t number, size_t width)
{
    uint8_t bytes[8];

    for (size_t i = 0; i < width; ++i) {
        bytes[i] = (uint8_t)(number >> (8 * (width - 1 - i)));
    }
    put(building, (struct lq_bytes){bytes, width});
}

/* Reads an integer that fits into so many bytes. */
static bool read_integer(const char *text, bool is_signed, size_t width,
                         uint64_t *out)
{
    const bool minus = is_signed && *text == '-';
    const uint64_t most = UINT64_MAX >> (64 - 8 * width + is_signed);
    uint64_t number = 0;

    if (lq_parse_u64(text + minus, &number) != LQ_NUMBER_OK ||
        number > most + minus) {
        return false;
    }
    *out = minus ? 0 - number : number;
    return true;
}

static bool put_real(struct building *building, const char *text, size_t width)
{
    double value = 0;
    uint64_t bits = 0;

    if (lq_parse_double(text, &value) != LQ_NUMBER_OK) {
        return false;
    }
    if (width == sizeof(float)) {
        const float narrow = (float)value;
        uint32_t half = 0;

        memcpy(&half, &narrow, sizeof(half));
        bits = half;
    } else {
        memcpy(&bits, &value, sizeof(bits));
    }
    put_number(building, bits, width);
    return true;
}

/* "314e-2" */
static bool put_decimal(struct building *building, const char *text)
{
    const size_t length = strcspn(text, "e");
    const char *const digits = lq_strndup(building->arena, text, length);
    uint64_t number = 0;
    uint64_t scale = 0;

    if (!lq_has_prefix(text + length, "e-") ||
        !read_integer(digits, false, 4, &number) ||
        !read_integer(text + length + 2, false, 1, &scale)) {
        return false;
    }
    put_number(building, scale, 1);
    put_number(building, number, 4);
    return true;
}

static bool put_figure(struct building *building,
                       const struct lq_field_row *row, const char *text)
{
    const size_t width = row->width;
    uint64_t number = 0;

    if (row->kind == LQ_KIND_REAL) {
        return put_real(building, text, width);
    }
    if (row->kind == LQ_KIND_DECIMAL) {
        return put_decimal(building, text);
    }
    if (!read_integer(text, row->kind == LQ_KIND_SIGNED, width, &number)) {
        return false;
    }
    put_number(building, number, width);
    return true;
}

/* Opens an array or table, whose length is filled in at its end. */
static bool begin_list(struct building *building, json_t *node, bool named)
{
    if (!json_is_array(node) || building->depth == LQ_DEPTH_MAX) {
        return false;
    }
    put_number(building, 0, 4);
    building->levels[building->depth].list = node;
    building->levels[building->depth].next = 0;
    building->levels[building->depth].start = building->bytes.length;
    building->levels[building->depth++].named = named;
    return true;
}

static bool put_value(struct building *building, const struct lq_field_row *row,
                      json_t *value)
{
    const enum lq_kind kind = row->kind;
    const char *const digits = lq_json_as_digits(value, building->arena);
    struct lq_bytes bytes;

    if (kind == LQ_KIND_LIST) {
        return begin_list(building, value, row->type == LQ_FIELD_TABLE);
    }
    if (digits && kind >= LQ_KIND_SIGNED && kind <= LQ_KIND_DECIMAL) {
        return put_figure(building, row, digits);
    }
    if (json_is_boolean(value) && kind == LQ_KIND_TRUTH) {
        put_number(building, json_is_true(value), 1);
        return true;
    }
    if (!take_bytes(building, value, &bytes)) {
        return false;
    }
    if (kind == LQ_KIND_TEXT) {
        put_number(building, bytes.length, 4);
    } else if (bytes.length != row->width) {
        return false;
    }
    put(building, bytes);
    return true;
}

static bool put_short_string(struct building *building, struct lq_bytes text)
{
    put_number(building, text.length, 1);
    put(building, text);
    return text.length <= UINT8_MAX;
}

static bool put_field(struct building *building, json_t *field, bool named)
{
    json_t *const type = json_object_get(field, "type");
    json_t *const value = json_object_get(field, "value");
    const struct lq_field_row *row = NULL;
    struct lq_bytes name;

    if (!lq_json_as_text(type) ||
        (named && !(take_member(building, field, "name", &name) &&
                    put_short_string(building, name)))) {
        return false;
    }
    row = lq_field_row_named(lq_json_as_text(type));
    if (!row || (!value && row->kind != LQ_KIND_NOTHING)) {
        return false;
    }
    put_number(building, (uint8_t)row->type, 1);
    return row->kind == LQ_KIND_NOTHING || put_value(building, row, value) ||
           fail(building, field, "value");
}

/* Puts a table together; one that was not sound is in base64. */
static bool take_table(struct building *building, json_t *node,
                       struct lq_bytes *out)
{
    if (json_is_object(node)) {
        return take_bytes(building, node, out);
    }
    if (!begin_list(building, node, true)) {
        return false;
    }
    while (building->depth > 0) {
        const size_t level = building->depth - 1;
        const json_t *const list = building->levels[level].list;
        const size_t index = building->levels[level].next++;
        json_t *const field = json_array_get(list, index);

        if (!field) {
            const size_t start = building->levels[--building->depth].start;

            if (!building->bytes.failed) {
                (void)lq_put_u32((uint8_t *)building->bytes.bytes + start - 4,
                                 (uint32_t)(building->bytes.length - start));
            }
            continue;
        }
        if (!put_field(building, field, building->levels[level].named)) {
            return fail(building, list,
                        lq_format(building->arena, "%zu", index));
        }
    }
    *out = built(building);
    return true;
}

/* A property as it is on the wire. */
static bool take_property(struct building *building, size_t property,
                          json_t *node, struct lq_bytes *out)
{
    const enum lq_kind kind = lq_property_kind(property);
    const size_t width = property == LQ_TIMESTAMP ? 8 : 1;
    struct lq_bytes text;
    uint64_t number = 0;

    lq_buffer_init(&building->bytes, building->arena);
    if (kind == LQ_KIND_LIST) {
        return take_table(building, node, out);
    }
    if (kind == LQ_KIND_UNSIGNED) {
        if (!lq_json_as_count(node, &number) ||
            (width == 1 && number > UINT8_MAX)) {
            return false;
        }
        put_number(building, number, width);
    } else if (!take_bytes(building, node, &text) ||
               !put_short_string(building, text)) {
        return false;
    }
    *out = built(building);
    return true;
}

static size_t property_named(const char *name)
{
    size_t property = 0;

    while (property < LQ_PROPERTY_COUNT &&
           !lq_str_equal(lq_property_name((enum lq_property)property), name)) {
        ++property;
    }
    return property;
}

static bool take_properties(struct building *building, json_t *node,
                            struct lq_bytes *out)
{
    struct lq_properties properties = {.parts = {{NULL, 0}}};

    if (!json_is_object(node)) {
        return false;
    }
    if (json_object_get(node, "base64")) {
        return take_bytes(building, node, out);
    }
    for (void *at = json_object_iter(node); at;
         at = json_object_iter_next(node, at)) {
        const char *const key = json_object_iter_key(at);
        json_t *const value = json_object_iter_value(at);
        const size_t property = property_named(key);

        if (property == LQ_PROPERTY_COUNT ||
            (!json_is_null(value) &&
             !take_property(building, property, value,
                            &properties.parts[property]))) {
            return fail(building, node, key);
        }
    }
    *out = lq_properties_write(&properties, building->arena);
    return true;
}

static bool take_message(struct building *building, json_t *node,
                         struct lq_message *out)
{
    json_t *const properties = json_object_get(node, "properties");

    return properties &&
           take_member(building, node, "exchange", &out->exchange) &&
           take_member(building, node, "routing_key", &out->routing_key) &&
           (take_properties(building, properties, &out->properties) ||
            fail(building, node, "properties")) &&
           take_member(building, node, "body", &out->body);
}

/* The text of a member, or "". One with a NUL must not pass for its start. */
static const char *text_of(const json_t *line, const char *key,
                           struct lq_arena *arena)
{
    const json_t *const value = json_object_get(line, key);
    const char *const text = lq_json_as_text(value);
    const size_t length = json_string_length(value);

    if (!text) {
        return "";
    }
    return strlen(text) == length ? text : lq_printable(arena, text, length);
}

enum lq_status lq_line_read(struct lq_bytes text, const struct lq_place *place,
                            struct lq_diags *diags, struct lq_letter_line *out)
{
    json_t *const line =
        lq_json_try((const char *)text.at, text.length,
                    LQ_JSON_EXACT | LQ_JSON_BINARY, diags->arena);
    json_t *const message = json_object_get(line, "message");
    struct building building = {.arena = diags->arena,
                                .check = {.diags = diags, .document = line}};
    char digest[LQ_SHA256_TEXT];
    enum lq_status status = LQ_OK;

    *out = (struct lq_letter_line){.has_message = message != NULL};
    if (!json_is_object(line)) {
        return lq_arena_status(
            diags->arena,
            lq_error(diags, place, "the line is not a JSON object"));
    }
    out->queue = text_of(line, "queue", diags->arena);
    out->dead_letter_queue = text_of(line, "dead_letter_queue", diags->arena);
    out->brief = (struct lq_brief){text_of(line, "event_id", diags->arena),
                                   text_of(line, "reason", diags->arena),
                                   text_of(line, "digest", diags->arena), NULL};
    if (!message) {
        return LQ_OK;
    }
    status = take_message(&building, message, &out->message)
                 ? lq_digest(&out->message, diags->arena, digest)
                 : lq_error(diags, place, "'%s' is not as lilyq writes it",
                            building.fault ? building.fault : "message");
    if (status == LQ_OK && *out->brief.digest &&
        !lq_str_equal(out->brief.digest, digest)) {
        status =
            lq_error(diags, place,
                     "the message was changed: its 'digest' does not match; "
                     "remove the 'digest' if the change is intended");
    }
    return lq_arena_status(diags->arena, status);
}
