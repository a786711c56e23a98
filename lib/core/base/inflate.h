/* Decompresses gzip and deflate data, and compresses, with zlib. */
#ifndef LQ_BASE_INFLATE_H
#define LQ_BASE_INFLATE_H

#include "core/base/arena.h"
#include "core/base/bytes.h"

enum lq_inflate_result {
    LQ_INFLATE_OK,
    LQ_INFLATE_CORRUPT, /* or out of memory, which the arena remembers */
    LQ_INFLATE_TOO_LARGE
};

/* Whether data starts like gzip (RFC 1952) or zlib (RFC 1950). Text may too. */
bool lq_inflate_has_header(struct lq_bytes data);

/*
 * Decompresses all of `data` into the arena, to at most `limit` bytes. Data
 * without a header is raw deflate (RFC 1951). Sets `out` only on success.
 */
enum lq_inflate_result lq_inflate(struct lq_bytes data, size_t limit,
                                  struct lq_arena *arena, struct lq_bytes *out);

/* Returns `data` as zlib data (RFC 1950); no bytes when out of memory. */
struct lq_bytes lq_deflate(struct lq_bytes data, struct lq_arena *arena);

#endif
