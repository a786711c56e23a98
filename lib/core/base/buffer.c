#include "core/base/buffer.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_CAPACITY ((size_t)64)
#define ROOM_LEAST 65536 /* bytes, of lq_grow() */

void lq_buffer_init(struct lq_buffer *buffer, struct lq_arena *arena)
{
    *buffer = (struct lq_buffer){.arena = arena};
}

/* Makes room for `length` bytes and a NUL. */
static bool reserve(struct lq_buffer *buffer, size_t length)
{
    const size_t needed = buffer->length + length + 1;
    size_t capacity = buffer->capacity ? buffer->capacity : FIRST_CAPACITY;
    char *bytes = NULL;

    if (needed <= buffer->capacity) {
        return true;
    }
    while (capacity < needed) {
        capacity *= 2;
    }
    bytes = lq_alloc(buffer->arena, capacity);
    if (!bytes) {
        return false;
    }
    if (buffer->length > 0) {
        memcpy(bytes, buffer->bytes, buffer->length);
    }
    if (buffer->unmarked && buffer->bytes) {
        lq_arena_drop(buffer->arena, buffer->bytes, buffer->capacity);
    }
    buffer->bytes = bytes;
    buffer->capacity = capacity;
    return true;
}

void lq_buffer_add_bytes(struct lq_buffer *buffer, const char *bytes,
                         size_t length)
{
    /* beyond this, doubling the capacity would wrap */
    if (length >= SIZE_MAX / 4 - buffer->length) {
        buffer->arena->failed = true;
    }
    if (buffer->failed || buffer->arena->failed || !reserve(buffer, length)) {
        buffer->failed = true;
        buffer->length = 0;
        return;
    }
    memcpy(buffer->bytes + buffer->length, bytes, length);
    buffer->length += length;
    buffer->bytes[buffer->length] = '\0';
}

void lq_buffer_add(struct lq_buffer *buffer, const char *text)
{
    lq_buffer_add_bytes(buffer, text, strlen(text));
}

int lq_buffer_write(void *data, const char *bytes, size_t length)
{
    struct lq_buffer *const buffer = data;

    lq_buffer_add_bytes(buffer, bytes, length);
    return buffer->failed ? -1 : 0;
}

const char *lq_buffer_text(const struct lq_buffer *buffer)
{
    return buffer->bytes && !buffer->failed ? buffer->bytes : "";
}

bool lq_grow(uint8_t **bytes, size_t *room, size_t size)
{
    size_t larger = *room > ROOM_LEAST / 2 ? *room * 2 : ROOM_LEAST;
    uint8_t *moved = NULL;

    if (size <= *room) {
        return true;
    }
    larger = larger < size ? size : larger;
    moved = realloc(*bytes, larger);
    if (!moved) {
        return false;
    }
    *bytes = moved;
    *room = larger;
    return true;
}
