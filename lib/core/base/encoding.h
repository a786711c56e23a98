/*
 * Turns a text file, as editors and PowerShell save it, into UTF-8 without a
 * byte order mark. iconv(3) is not used: glibc keeps UTF-16 in a loadable
 * module, which small container images leave out.
 */
#ifndef LQ_BASE_ENCODING_H
#define LQ_BASE_ENCODING_H

#include "core/base/arena.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stddef.h>

/* The bytes of the longest byte order mark, and of the longest character. */
#define LQ_ENCODING_MAX_BYTES 4

struct lq_encoding {
    size_t unit_bytes; /* 1: UTF-8, 2: UTF-16, 4: UTF-32 */
    size_t mark_bytes; /* of the byte order mark; 0: there is none */
    bool big_endian;
};

/* The encoding that the byte order mark names; UTF-8 without one. */
struct lq_encoding lq_encoding_detect(const char *bytes, size_t length);

/*
 * Decodes a stream that arrives in pieces of any size. Set `sink` and zero the
 * rest. UTF-8 passes unchecked, and a broken character of another encoding
 * becomes the byte 0xFF, so that the parser reports either with its line.
 */
struct lq_decoder {
    const struct lilyq_sink *sink;
    struct lq_encoding encoding; /* zero until the first bytes are there */
    char pending[LQ_ENCODING_MAX_BYTES];
    size_t pending_count;
};

/* Each returns false if the sink fails. */
bool lq_decoder_write(struct lq_decoder *decoder, const char *bytes,
                      size_t length);
bool lq_decoder_finish(struct lq_decoder *decoder);

/*
 * Decodes a whole text, and updates `*length`. The result points into `bytes`
 * for UTF-8, else into the arena; it is empty when out of memory.
 */
const char *lq_decode_text(struct lq_arena *arena, const char *bytes,
                           size_t *length);

#endif
