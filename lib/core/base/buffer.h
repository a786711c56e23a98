#ifndef LQ_BASE_BUFFER_H
#define LQ_BASE_BUFFER_H

#include "core/base/arena.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * A text that grows in an arena. A failed allocation sticks: what is added
 * after it goes nowhere, and the text is "".
 */
struct lq_buffer {
    struct lq_arena *arena;
    char *bytes;
    size_t length;   /* without the NUL */
    size_t capacity; /* 0: nothing was added yet */
    bool failed;
    /* Nobody marks the arena meanwhile: what is outgrown can be given back. */
    bool unmarked;
};

void lq_buffer_init(struct lq_buffer *buffer, struct lq_arena *arena);

void lq_buffer_add_bytes(struct lq_buffer *buffer, const char *bytes,
                         size_t length);

void lq_buffer_add(struct lq_buffer *buffer, const char *text);

/* The `write` of a struct lilyq_sink whose data is a buffer. */
int lq_buffer_write(void *data, const char *bytes, size_t length);

/*
 * What was added, NUL-terminated; "" when memory ran out, which the arena
 * remembers. Valid until more is added.
 */
const char *lq_buffer_text(const struct lq_buffer *buffer);

/*
 * Makes room for `size` bytes in all, and more to come, in memory that the
 * caller frees with free(). False when out of memory.
 */
bool lq_grow(uint8_t **bytes, size_t *room, size_t size) LQ_CHECK;

#endif
