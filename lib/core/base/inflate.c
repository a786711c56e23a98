#include "core/base/inflate.h"

#include "core/base/buffer.h"

#include <limits.h>

#define ZLIB_CONST
#include <zlib.h>

#define DETECT_HEADER 32 /* added to inflateInit2()'s window bits */
#define CHUNK_BYTES 16384

bool lq_inflate_has_header(struct lq_bytes data)
{
    const unsigned header =
        data.length < 2 ? 0 : (unsigned)data.at[0] << 8 | data.at[1];

    return header == 0x1f8b ||
           ((header & 0x8f00) == Z_DEFLATED << 8 && header % 31 == 0);
}

static enum lq_inflate_result read_stream(z_stream *stream, size_t limit,
                                          struct lq_buffer *buffer)
{
    int code = Z_OK;

    while (code == Z_OK && !buffer->failed) {
        uint8_t chunk[CHUNK_BYTES];

        stream->next_out = chunk;
        stream->avail_out = sizeof(chunk);
        code = inflate(stream, Z_NO_FLUSH);
        stream->next_out = NULL;
        const size_t length = sizeof(chunk) - stream->avail_out;
        if (length > limit - buffer->length) {
            return LQ_INFLATE_TOO_LARGE;
        }
        lq_buffer_add_bytes(buffer, (const char *)chunk, length);
        if (code == Z_STREAM_END && stream->avail_in > 0) {
            code = inflateReset(stream); /* gzip may have several members */
        }
    }
    lq_arena_note(buffer->arena, code == Z_MEM_ERROR ? LQ_NOMEM : LQ_OK);
    return code == Z_STREAM_END && !buffer->failed ? LQ_INFLATE_OK
                                                   : LQ_INFLATE_CORRUPT;
}

enum lq_inflate_result lq_inflate(struct lq_bytes data, size_t limit,
                                  struct lq_arena *arena, struct lq_bytes *out)
{
    const int window =
        lq_inflate_has_header(data) ? MAX_WBITS + DETECT_HEADER : -MAX_WBITS;
    z_stream stream = {.next_in = data.at, .avail_in = (uInt)data.length};

    if (data.length >= UINT_MAX) {
        return LQ_INFLATE_TOO_LARGE;
    }
    if (inflateInit2(&stream, window) != Z_OK) {
        lq_arena_note(arena, LQ_NOMEM);
        return LQ_INFLATE_CORRUPT;
    }
    struct lq_buffer buffer = {.arena = arena};
    buffer.unmarked = true;
    const enum lq_inflate_result result = read_stream(&stream, limit, &buffer);
    (void)inflateEnd(&stream);
    if (result == LQ_INFLATE_OK) {
        *out = (struct lq_bytes){(const uint8_t *)lq_buffer_text(&buffer),
                                 buffer.length};
    }
    return result;
}

struct lq_bytes lq_deflate(struct lq_bytes data, struct lq_arena *arena)
{
    uLongf length = compressBound(data.length);
    uint8_t *const bytes = lq_alloc(arena, length);

    if (!bytes || compress(bytes, &length, data.at, data.length) != Z_OK) {
        lq_arena_note(arena, LQ_NOMEM);
        length = 0;
    }
    return (struct lq_bytes){bytes, length};
}
