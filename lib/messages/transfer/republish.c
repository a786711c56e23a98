#include "messages/transfer/republish.h"

#include "core/model/table.h"
#include "messages/format/properties.h"

static bool is_named(const struct lq_field *field, const char *name)
{
    return lq_bytes_are(field->name, name);
}

static bool is_dropped(const struct lq_republish *how,
                       const struct lq_field *field)
{
    return is_named(field, "BCC") || (!how->keep_cc && is_named(field, "CC")) ||
           is_named(field, "x-delivery-count") ||
           is_named(field, "x-acquired-count");
}

static bool rewrite_headers(const struct lq_republish *how,
                            struct lq_bytes *headers, struct lq_arena *arena)
{
    struct lq_fields fields = lq_fields_of(*headers, true);
    uint8_t *const table =
        lq_alloc(arena, headers->length + sizeof(LQ_SAVED_CC));
    struct lq_field field;
    struct lq_field cc;
    const bool saves = !how->keep_cc && lq_fields_find(*headers, "CC", &cc);

    if (!table) {
        return false;
    }
    uint8_t *at = table + sizeof(uint32_t);
    while (lq_fields_next(&fields, &field)) {
        if (!is_dropped(how, &field) &&
            !(saves && is_named(&field, LQ_SAVED_CC))) {
            at = lq_put_bytes(at, field.whole);
        }
    }
    if (saves) {
        *at++ = sizeof(LQ_SAVED_CC) - 1;
        at = lq_put_bytes(at, lq_bytes_of(LQ_SAVED_CC));
        *at++ = cc.type;
        at = lq_put_bytes(at, cc.value);
    }
    *headers = (struct lq_bytes){table, (size_t)(at - table)};
    lq_put_u32(table, (uint32_t)(headers->length - sizeof(uint32_t)));
    return !fields.bad;
}

bool lq_republish(const struct lq_republish *how, struct lq_message *message,
                  struct lq_arena *arena)
{
    struct lq_properties properties;
    struct lq_bytes *const headers = &properties.parts[LQ_HEADERS];

    if (!lq_properties_read(message->properties, &properties) ||
        (headers->length > 0 && !rewrite_headers(how, headers, arena))) {
        return false;
    }
    if (how->drop_expiration) {
        properties.parts[LQ_EXPIRATION] = (struct lq_bytes){0};
    }
    if (!how->user ||
        !lq_bytes_are(lq_property_text(&properties, LQ_USER_ID), how->user)) {
        properties.parts[LQ_USER_ID] = (struct lq_bytes){0};
    }
    message->properties = lq_properties_write(&properties, arena);
    return !arena->failed;
}

static void copy(struct lq_bytes *bytes, struct lq_arena *arena)
{
    if (bytes->length > 0) {
        bytes->at = (const uint8_t *)lq_copy(arena, (const char *)bytes->at,
                                             bytes->length);
    }
}

void lq_message_copy(struct lq_message *message, struct lq_arena *arena)
{
    copy(&message->exchange, arena);
    copy(&message->routing_key, arena);
    copy(&message->properties, arena);
    copy(&message->body, arena);
}
