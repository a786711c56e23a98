#ifndef LQ_BASE_BYTES_H
#define LQ_BASE_BYTES_H

#include "core/base/quantity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Bytes of someone else's memory; `at` may be NULL when there are none. */
struct lq_bytes {
    const uint8_t *at;
    size_t length;
};

static inline bool lq_bytes_equal(struct lq_bytes a, struct lq_bytes b)
{
    return a.length == b.length &&
           (a.length == 0 || memcmp(a.at, b.at, a.length) == 0);
}

/* The bytes of a NUL-terminated text, without the NUL. */
static inline struct lq_bytes lq_bytes_of(const char *text)
{
    return (struct lq_bytes){(const uint8_t *)text, strlen(text)};
}

/* An unsigned integer as it is on the wire, of at most eight bytes. */
static inline uint64_t lq_big_endian(struct lq_bytes bytes)
{
    uint64_t value = 0;

    for (size_t i = 0; i < bytes.length; ++i) {
        value = value << 8 | bytes.at[i];
    }
    return value;
}

/* Whether the bytes are those of a text. */
static inline bool lq_bytes_are(struct lq_bytes bytes, const char *text)
{
    return lq_bytes_equal(bytes, lq_bytes_of(text));
}

/* The same for any of several texts, up to a NULL. */
static inline bool lq_bytes_among(struct lq_bytes bytes,
                                  const char *const *texts)
{
    while (*texts && !lq_bytes_are(bytes, *texts)) {
        ++texts;
    }
    return *texts != NULL;
}

/* An AMQP short string, terminated. */
struct lq_short_text {
    char text[UINT8_MAX + 1];
};

/* Longer input is cut. */
static inline struct lq_short_text lq_short_text_of(struct lq_bytes bytes)
{
    struct lq_short_text out = {""};

    if (bytes.length > 0) {
        memcpy(out.text, bytes.at, lq_min_size(bytes.length, UINT8_MAX));
    }
    return out;
}

#endif
