#include "core/base/stream.h"

#include "core/base/buffer.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STDIN_PATH "/dev/stdin"

int lq_named_descriptor(const char *path)
{
    static const char *const folders[] = {"/dev/fd/", "/proc/self/fd/"};
    uint64_t number = 0;

    for (size_t i = 0; i < LQ_COUNT_OF(folders); ++i) {
        if (lq_has_prefix(path, folders[i]) &&
            lq_parse_count(path + strlen(folders[i]), &number) &&
            number <= INT_MAX) {
            return (int)number;
        }
    }
    return lq_str_equal(path, STDIN_PATH) ? STDIN_FILENO : -1;
}

bool lq_is_stream(const char *path)
{
    const int named = lq_named_descriptor(path);
    struct stat info;

    return (named < 0 ? stat(path, &info) : fstat(named, &info)) == 0 &&
           (S_ISFIFO(info.st_mode) || S_ISSOCK(info.st_mode) ||
            (named >= 0 && (S_ISCHR(info.st_mode) || access(path, R_OK) != 0)));
}

int lq_open_input(const char *path)
{
    const int named = lq_named_descriptor(path);

    /* one with FD_CLOEXEC was not inherited, and may be lilyq's own socket */
    if (named >= 0 && fcntl(named, F_GETFD) == 0 && lq_is_stream(path)) {
        return fcntl(named, F_DUPFD_CLOEXEC, 0);
    }
    const int file = open(path, O_RDONLY | O_CLOEXEC);

    if (named >= 0 && file >= 0) {
        (void)lseek(file, 0, SEEK_SET); /* on macOS, it shares its offset */
    }
    return file;
}

bool lq_read_again(int descriptor)
{
    return (errno == EAGAIN &&
            poll(&(struct pollfd){descriptor, POLLIN, 0}, 1, -1) > 0) ||
           errno == EINTR;
}

/* Reads to the end, and restores a regular file's offset. An errno, or 0. */
static int read_all(int file, struct lq_kept_input *out, size_t limit)
{
    struct stat info;
    const off_t size =
        fstat(file, &info) == 0 && S_ISREG(info.st_mode) ? info.st_size : 0;
    size_t room = 0;

    for (ssize_t count = 1; count != 0;) {
        if (size > (off_t)limit || out->length > limit) {
            return EFBIG;
        }
        if (!lq_grow(&out->bytes, &room,
                     (room ? out->length : (size_t)size) + 1)) {
            return ENOMEM;
        }
        count = read(file, out->bytes + out->length,
                     lq_min_size(room, limit + 1) - out->length);
        if (count < 0 && !lq_read_again(file)) {
            return errno;
        }
        out->length += count > 0 ? (size_t)count : 0;
    }
    (void)lseek(file, -(off_t)out->length, SEEK_CUR);
    return 0;
}

const struct lq_kept_input *lq_kept_input(const char *path,
                                          const struct lq_arena *arena)
{
    const struct lq_kept_input *kept = arena->inputs;

    while (kept && !lq_str_equal(kept->path, path)) {
        kept = kept->next;
    }
    return kept;
}

const struct lq_kept_input *lq_read_once(const char *path, size_t limit,
                                         struct lq_arena *arena)
{
    const char *const name = path ? path : STDIN_PATH;
    const struct lq_kept_input *const known = lq_kept_input(name, arena);

    if (known) {
        return known;
    }
    struct lq_kept_input *const kept =
        calloc(1, sizeof(*kept) + strlen(name) + 1);
    if (kept) {
        const int file = path ? lq_open_input(path) : STDIN_FILENO;

        kept->error = file < 0 ? errno : read_all(file, kept, limit);
        if (path && file >= 0) {
            (void)close(file);
        }
        memcpy(kept->path, name, strlen(name) + 1);
        kept->next = arena->inputs;
        arena->inputs = kept;
    }
    if (!kept || kept->error == ENOMEM) {
        lq_arena_note(arena, LQ_NOMEM);
        return NULL;
    }
    return kept;
}
