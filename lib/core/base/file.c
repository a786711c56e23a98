#include "core/base/file.h"

#include "core/base/buffer.h"
#include "core/base/encoding.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE_BYTES ((size_t)64 * 1024)

/* LQ_OK at the end, LQ_IO with errno, LQ_INVALID (too large), or LQ_NOMEM. */
static enum lq_status pass_on(int file, size_t limit,
                              const struct lilyq_sink *sink)
{
    char piece[PIECE_BYTES];
    struct lq_decoder decoder = {.sink = sink};
    struct stat info;
    size_t length = 0;
    ssize_t count = 1;

    if (fstat(file, &info)) {
        return LQ_IO;
    }
    if (S_ISREG(info.st_mode) && info.st_size > (off_t)limit) {
        return LQ_INVALID;
    }
    while (count != 0) {
        count = read(file, piece, sizeof(piece));
        if (count < 0 && !lq_read_again(file)) {
            return LQ_IO;
        }
        length += count > 0 ? (size_t)count : 0;
        if (length > limit) {
            return LQ_INVALID;
        }
        if (count > 0 && !lq_decoder_write(&decoder, piece, (size_t)count)) {
            return LQ_NOMEM;
        }
    }
    return lq_decoder_finish(&decoder) ? LQ_OK : LQ_NOMEM;
}

/* Adds the error for a status as pass_on() returns it; returns that status. */
static enum lq_status report(enum lq_status status, const char *path,
                             size_t limit, struct lq_diags *diags)
{
    if (status == LQ_INVALID) {
        (void)lq_error(diags, NULL, "'%s' must be at most %zu MiB", path,
                       limit / 1024 / 1024);
    } else if (status == LQ_IO) {
        (void)lq_error(diags, NULL, "cannot read '%s': %s", path,
                       strerror(errno));
    }
    return status;
}

enum lq_status lq_pass_file(const char *path, size_t limit,
                            struct lq_diags *diags,
                            const struct lilyq_sink *sink)
{
    const int file = lq_open_input(path);
    const enum lq_status status = file < 0 ? LQ_IO : pass_on(file, limit, sink);
    const int reason = errno;

    if (file >= 0) {
        (void)close(file);
    }
    errno = reason;
    return report(status, path, limit, diags);
}

enum lq_status lq_keep_stream(const char *path, struct lq_diags *diags,
                              const struct lq_kept_input **out)
{
    *out = path && lq_is_stream(path)
               ? lq_read_once(path, LQ_FILE_MAX_BYTES, diags->lasting)
               : NULL;
    if (!*out || !(*out)->error) {
        return lq_arena_status(diags->lasting, LQ_OK);
    }
    errno = (*out)->error;
    return report(errno == EFBIG ? LQ_INVALID : LQ_IO, path, LQ_FILE_MAX_BYTES,
                  diags);
}

enum lq_status lq_read_file(const char *path, size_t limit,
                            struct lq_diags *diags, struct lq_file_text *out)
{
    struct lq_buffer text = {.arena = diags->arena, .unmarked = true};
    const struct lilyq_sink sink = {lq_buffer_write, &text};
    const enum lq_status status = lq_pass_file(path, limit, diags, &sink);

    *out = (struct lq_file_text){lq_buffer_text(&text), text.length};
    return status;
}
