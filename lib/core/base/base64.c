#include "core/base/base64.h"

#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

/* OpenSSL counts in an int. A message has at most 512 MiB. */
#define MAX_BYTES ((size_t)INT_MAX / 4 * 3)

const char *lq_base64(struct lq_bytes bytes, struct lq_arena *arena)
{
    unsigned char *const text =
        bytes.length <= MAX_BYTES
            ? lq_alloc(arena, (bytes.length + 2) / 3 * 4 + 1)
            : NULL;

    if (!text) {
        lq_arena_note(arena, LQ_NOMEM);
        return "";
    }
    (void)EVP_EncodeBlock(text, bytes.at, (int)bytes.length);
    return (const char *)text;
}

bool lq_base64_read(const char *text, struct lq_arena *arena,
                    struct lq_bytes *out)
{
    const size_t length = strlen(text);
    const size_t padding = length - strcspn(text, "=");
    const size_t padded = length / 4 * 3;
    uint8_t *const bytes = lq_alloc(arena, padded + 1);
    unsigned char last[5];

    *out = (struct lq_bytes){bytes, 0};
    if (!bytes || length == 0) {
        return bytes != NULL;
    }
    if (length % 4 != 0 || padding > 2 || padded > MAX_BYTES ||
        EVP_DecodeBlock(bytes, (const unsigned char *)text, (int)length) !=
            (int)padded) {
        return false;
    }
    out->length = padded - padding;
    /* OpenSSL accepts stray bits and digits in the padding */
    (void)EVP_EncodeBlock(last, bytes + padded - 3, (int)(3 - padding));
    return memcmp(last, text + length - 4, 4) == 0;
}
