/*
 * What stands in for these functions allocates memory, and OpenSSL 3 crashes
 * when there is none.
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "core/base/sha256.h"

#include <openssl/evp.h>
#include <openssl/md5.h>
#include <openssl/sha.h>

void lq_sha256(const struct lq_bytes *pieces, size_t count,
               char out[LQ_SHA256_TEXT])
{
    static const char digits[] = "0123456789abcdef";
    unsigned char hash[SHA256_DIGEST_LENGTH];
    SHA256_CTX context;

    (void)SHA256_Init(&context);
    for (size_t i = 0; i < count; ++i) {
        (void)SHA256_Update(&context, pieces[i].at, pieces[i].length);
    }
    (void)SHA256_Final(hash, &context);
    for (size_t i = 0; i < sizeof(hash); ++i) {
        out[2 * i] = digits[hash[i] >> 4];
        out[2 * i + 1] = digits[hash[i] & 15];
    }
    out[2 * sizeof(hash)] = '\0';
}

size_t lq_hash(const char *name, struct lq_bytes bytes,
               uint8_t out[LQ_HASH_MAX])
{
    SHA256_CTX sha256;
    SHA512_CTX sha512;
    MD5_CTX md5;

    if (strcmp(name, "sha256") == 0 && SHA256_Init(&sha256) &&
        SHA256_Update(&sha256, bytes.at, bytes.length)) {
        return SHA256_Final(out, &sha256) ? SHA256_DIGEST_LENGTH : 0;
    }
    if (strcmp(name, "sha512") == 0 && SHA512_Init(&sha512) &&
        SHA512_Update(&sha512, bytes.at, bytes.length)) {
        return SHA512_Final(out, &sha512) ? SHA512_DIGEST_LENGTH : 0;
    }
    if (strcmp(name, "md5") == 0 && MD5_Init(&md5) &&
        MD5_Update(&md5, bytes.at, bytes.length)) {
        return MD5_Final(out, &md5) ? MD5_DIGEST_LENGTH : 0;
    }
    return 0;
}

size_t lq_pbkdf2_sha256(const char *password, struct lq_bytes salt,
                        int iterations, uint8_t out[LQ_HASH_MAX])
{
    if (!PKCS5_PBKDF2_HMAC(password, -1, salt.at, (int)salt.length, iterations,
                           EVP_sha256(), SHA256_DIGEST_LENGTH, out)) {
        return 0;
    }
    return SHA256_DIGEST_LENGTH;
}
