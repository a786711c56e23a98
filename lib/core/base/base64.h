#ifndef LQ_BASE_BASE64_H
#define LQ_BASE_BASE64_H

#include "core/base/arena.h"
#include "core/base/bytes.h"

#include <stdbool.h>

/* The bytes in base64, with padding; "" when out of memory. */
const char *lq_base64(struct lq_bytes bytes, struct lq_arena *arena);

/*
 * Reads base64 with padding back into the arena. False for anything else, and
 * when out of memory.
 */
bool lq_base64_read(const char *text, struct lq_arena *arena,
                    struct lq_bytes *out);

#endif
