#ifndef LQ_BASE_FILE_H
#define LQ_BASE_FILE_H

#include "core/base/diag.h"
#include "core/base/stream.h"
#include "lilyq.h"

#include <stddef.h>

/* Larger files are refused: a device may have no end. */
#define LQ_FILE_MAX_BYTES ((size_t)256 * 1024 * 1024)

/* The same for a file that is loaded to be planned. */
#define LQ_ENTRIES_MAX_BYTES ((size_t)64 * 1024 * 1024)

/* A text of `length` bytes. */
struct lq_file_text {
    const char *bytes;
    size_t length;
};

/*
 * Reads a whole text file of at most `limit` bytes into the arena of `diags`,
 * decoded as base/encoding.h says. LQ_OK; LQ_IO, or LQ_INVALID for a larger
 * file, with the reason in `diags`; or LQ_NOMEM.
 */
enum lq_status lq_read_file(const char *path, size_t limit,
                            struct lq_diags *diags,
                            struct lq_file_text *out) LQ_CHECK;

/*
 * The same, but passes the file to a sink, piece by piece. LQ_NOMEM if that
 * fails.
 */
enum lq_status lq_pass_file(const char *path, size_t limit,
                            struct lq_diags *diags,
                            const struct lilyq_sink *sink) LQ_CHECK;

/*
 * For an input that a run reads several times: if `path` is a stream, keeps its
 * bytes for the whole run. `*out` is NULL for any other path, and for NULL.
 * Fails as lq_read_file() does.
 */
enum lq_status lq_keep_stream(const char *path, struct lq_diags *diags,
                              const struct lq_kept_input **out) LQ_CHECK;

#endif
