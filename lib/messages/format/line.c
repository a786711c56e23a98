#include "messages/format/line.h"

#include "core/base/base64.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "messages/format/digest.h"
#include "messages/format/line_kind.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define BRIEF_MOST ((size_t)128) /* bytes */

/* Runs keep this of every letter: a plain text takes no more than its bytes. */
static const char *cut(struct lq_bytes text, struct lq_arena *arena)
{
    const size_t length = lq_min_size(text.length, BRIEF_MOST);
    size_t plain = 0;

    if (length == 0) {
        return "";
    }
    while (plain < length && text.at[plain] >= ' ' && text.at[plain] < 0x7f) {
        ++plain;
    }
    return plain == length ? lq_strndup(arena, (const char *)text.at, length)
                           : lq_printable(arena, (const char *)text.at, length);
}

enum lq_status lq_brief_of(const struct lq_letter *letter,
                           struct lq_arena *arena, struct lq_brief *out)
{
    char *const digest = lq_alloc(arena, LQ_SHA256_TEXT);

    if (!digest) {
        return LQ_NOMEM;
    }
    *out = (struct lq_brief){cut(letter->event_id, arena),
                             cut(letter->reason, arena), digest, NULL};
    return lq_digest(&letter->message, arena, digest);
}

static json_t *string_or_null(const char *text)
{
    return lq_json_string(*text ? text : NULL);
}

json_t *lq_line_with_brief(json_t *object, const struct lq_brief *brief)
{
    object = lq_json_with(object, "event_id", string_or_null(brief->event_id));
    object = lq_json_with(object, "reason", string_or_null(brief->reason));
    if (brief->destination) {
        object = lq_json_with(object, "destination",
                              lq_json_string(brief->destination));
    }
    return lq_json_with(object, "digest", string_or_null(brief->digest));
}

static json_t *pack_base64(struct lq_bytes bytes)
{
    struct lq_arena scratch;
    const char *text = NULL;
    json_t *value = NULL;

    lq_arena_init(&scratch);
    text = lq_base64(bytes, &scratch);
    value = scratch.failed
                ? NULL
                : json_pack("{s:o}", "base64", json_string_nocheck(text));
    lq_arena_free(&scratch);
    return value;
}

static json_t *pack_text(struct lq_bytes bytes)
{
    const char *const text = bytes.length > 0 ? (const char *)bytes.at : "";

    return lq_utf8_valid(text, bytes.length)
               ? json_stringn_nocheck(text, bytes.length)
               : pack_base64(bytes);
}

static json_int_t signed_of(struct lq_bytes bytes)
{
    const uint64_t sign = UINT64_C(1) << (8 * bytes.length - 1);

    return (json_int_t)((lq_big_endian(bytes) ^ sign) - sign);
}

/* Writes enough digits to read the same number back, whatever the locale. */
static json_t *pack_real(struct lq_bytes bytes)
{
    const double value = lq_big_endian_real(bytes);
    char text[40];
    char *to = text;

    if (!isfinite(value)) {
        return pack_base64(bytes);
    }
    (void)snprintf(text, sizeof(text), "%.*g", bytes.length == 4 ? 9 : 17,
                   value);
    for (const char *from = text; *from; ++from) {
        if (strchr("+-0123456789e", *from)) {
            *to++ = *from;
        } else if (to == text || to[-1] != '.') {
            *to++ = '.';
        }
    }
    *to = '\0';
    return lq_json_literal(text, strlen(text));
}

static json_t *pack_decimal(struct lq_bytes bytes)
{
    const struct lq_bytes digits = {bytes.at + 1, 4};
    char text[24];

    (void)snprintf(text, sizeof(text), "%" PRIu64 "e-%u", lq_big_endian(digits),
                   (unsigned)bytes.at[0]);
    return lq_json_literal(text, strlen(text));
}

static json_t *pack_value(enum lq_kind kind, struct lq_bytes bytes)
{
    switch (kind) {
    case LQ_KIND_NOTHING:
        break;
    case LQ_KIND_LIST:
        return json_array(); /* pack_table() fills it */
    case LQ_KIND_TRUTH:
        return bytes.at[0] > 1 ? pack_base64(bytes) : json_boolean(bytes.at[0]);
    case LQ_KIND_SIGNED:
        return json_integer(signed_of(bytes));
    case LQ_KIND_UNSIGNED:
        return lq_json_unsigned(lq_big_endian(bytes));
    case LQ_KIND_REAL:
        return pack_real(bytes);
    case LQ_KIND_DECIMAL:
        return pack_decimal(bytes);
    case LQ_KIND_TEXT:
        return pack_text((struct lq_bytes){bytes.at + 4, bytes.length - 4});
    }
    return json_null();
}

static json_t *pack_field(const struct lq_field *field, bool named)
{
    const struct lq_field_row *const row = lq_field_row(field->type);
    json_t *object = json_object();

    if (named) {
        object = lq_json_with(object, "name", pack_text(field->name));
    }
    object = lq_json_with(object, "type", json_string(row->word));
    return row->kind == LQ_KIND_NOTHING
               ? object
               : lq_json_with(object, "value",
                              pack_value(row->kind, field->value));
}

/* The table must be well-formed. */
static json_t *pack_table(struct lq_bytes table)
{
    json_t *lists[LQ_DEPTH_MAX + 1] = {json_array()}; /* by level */
    struct lq_nest nest;
    struct lq_field field;

    lq_nest_begin(&nest, table);
    for (;;) {
        const size_t level = nest.depth - 1;
        const bool named = nest.levels[level].named;
        const enum lq_nest_step step = lq_nest_next(&nest, &field);
        json_t *item = NULL;

        if (step == LQ_NEST_OVER) {
            return lists[0];
        }
        if (step == LQ_NEST_END) {
            continue;
        }
        item = pack_field(&field, named);
        if (json_array_append_new(lists[level], item)) {
            json_decref(lists[0]);
            return NULL;
        }
        lists[level + 1] = json_object_get(item, "value");
    }
}

static json_t *pack_property(size_t property, struct lq_bytes part)
{
    const enum lq_kind kind = lq_property_kind(property);
    struct lq_extent extent;

    if (kind == LQ_KIND_LIST) {
        return lq_table_measure(part, &extent) ? pack_table(part)
                                               : pack_base64(part);
    }
    return kind == LQ_KIND_UNSIGNED
               ? pack_value(kind, part)
               : pack_text((struct lq_bytes){part.at + 1, part.length - 1});
}

static json_t *pack_properties(struct lq_bytes from)
{
    struct lq_properties properties;
    json_t *object = NULL;

    if (!lq_properties_read(from, &properties)) {
        return pack_base64(from);
    }
    object = json_object();
    for (size_t i = 0; i < LQ_PROPERTY_COUNT; ++i) {
        if (properties.parts[i].length > 0) {
            object = lq_json_with(object, lq_property_name((enum lq_property)i),
                                  pack_property(i, properties.parts[i]));
        }
    }
    return object;
}

json_t *lq_line_envelope(const struct lq_message *message)
{
    return json_pack("{s:o, s:o, s:o}", "exchange",
                     pack_text(message->exchange), "routing_key",
                     pack_text(message->routing_key), "properties",
                     pack_properties(message->properties));
}

json_t *lq_line_message(const struct lq_message *message)
{
    return lq_json_with(lq_line_envelope(message), "body",
                        pack_text(message->body));
}

const char *lq_line_exported(const char *entry, const char *dlq,
                             const struct lq_brief *brief,
                             const struct lq_message *message,
                             struct lq_arena *arena)
{
    json_t *line = json_pack("{s:o}", "queue", lq_json_string(entry));
    struct lq_buffer text;

    if (!*entry) {
        line = lq_json_with(line, "dead_letter_queue", lq_json_string(dlq));
    }
    line = lq_line_with_brief(line, brief);
    lq_buffer_init(&text, arena);
    lq_json_dump_line(&text,
                      lq_json_with(line, "message", lq_line_message(message)));
    return lq_buffer_text(&text);
}
