/* SHA-256, and the other hashes of passwords, by OpenSSL. */
#ifndef LQ_BASE_SHA256_H
#define LQ_BASE_SHA256_H

#include "core/base/bytes.h"

#define LQ_SHA256_TEXT 65 /* 64 hexadecimal digits in lower case, and a NUL */

/* The hash of several pieces, one after the other. */
void lq_sha256(const struct lq_bytes *pieces, size_t count,
               char out[LQ_SHA256_TEXT]);

#define LQ_HASH_MAX 64 /* bytes */

/*
 * The hash of some bytes by "sha256", "sha512" or "md5". Returns its length; 0
 * for another name.
 */
size_t lq_hash(const char *name, struct lq_bytes bytes,
               uint8_t out[LQ_HASH_MAX]);

/* PBKDF2 with HMAC-SHA-256. Returns the key's length; 0 after a failure. */
size_t lq_pbkdf2_sha256(const char *password, struct lq_bytes salt,
                        int iterations, uint8_t out[LQ_HASH_MAX]);

#endif
