#include "messages/dlq/log.h"

#include "core/base/stream.h"
#include "core/base/text.h"
#include "core/json/parse.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OWNER_ONLY (S_IRUSR | S_IWUSR)
#define PENDING_MAX_BYTES ((size_t)256 * 1024)

static enum lq_status fail(struct lq_diags *diags, const char *what,
                           const char *shown)
{
    const int reason = errno;

    if (reason == ENOMEM) {
        return LQ_NOMEM;
    }
    (void)lq_error(diags, NULL, "cannot %s '%s': %s", what, shown,
                   strerror(reason));
    return lq_arena_status(diags->arena, LQ_IO);
}

enum lq_status lq_log_fail(const struct lq_log *log, const char *what)
{
    return fail(log->diags, what, log->shown);
}

/* Makes the name of a new file outlive a loss of power. */
static void sync_directory(const char *path, struct lq_arena *arena)
{
    const char *const end = strrchr(path, '/');
    const char *const directory =
        end ? lq_strndup(arena, path, (size_t)(end - path) + 1) : ".";
    const int file = open(directory, O_RDONLY | O_CLOEXEC);

    if (file >= 0) {
        (void)fsync(file);
        (void)close(file);
    }
}

/* Lines in UTF-8 would corrupt a file that was saved in another encoding. */
static enum lq_status check_encoding(const struct lq_log *log)
{
    char start[LQ_ENCODING_MAX_BYTES];
    const ssize_t count = lseek(log->file, 0, SEEK_END) > 0
                              ? pread(log->file, start, sizeof(start), 0)
                              : 0;
    const size_t bits =
        count > 0 ? 8 * lq_encoding_detect(start, (size_t)count).unit_bytes : 8;

    return bits == 8
               ? LQ_OK
               : lq_error(log->diags, NULL,
                          "cannot append to '%s', which is UTF-%zu: convert "
                          "the file with 'iconv -f UTF-%zu -t UTF-8'",
                          log->shown, bits, bits);
}

enum lq_status lq_log_open(struct lq_log *log, const char *path,
                           enum lq_log_start start, struct lq_diags *diags)
{
    static const int flags[] = {[LQ_LOG_NEW] = O_CREAT | O_EXCL,
                                [LQ_LOG_MORE] = 0,
                                [LQ_LOG_ANY] = O_CREAT};

    *log = (struct lq_log){
        .diags = diags,
        .shown = lq_shown(diags->arena, path),
    };
    lq_arena_init(&log->arena);
    lq_buffer_init(&log->pending, &log->arena);
    log->file =
        open(path, flags[start] | O_RDWR | O_APPEND | O_CLOEXEC, OWNER_ONLY);
    if (log->file < 0) {
        return lq_log_fail(log, "write");
    }
    if (start != LQ_LOG_MORE) {
        sync_directory(path, diags->arena);
    }
    return lq_arena_status(diags->arena, check_encoding(log));
}

void lq_log_close(struct lq_log *log)
{
    if (log->file >= 0) {
        (void)close(log->file);
        lq_arena_free(&log->arena);
        log->file = -1;
    }
}

/* Writes all, or as much as goes. */
static bool write_all(int file, const char *bytes, size_t length)
{
    while (length > 0) {
        const ssize_t count = write(file, bytes, length);

        if (count < 0 && errno != EINTR) {
            return false;
        }
        bytes += count > 0 ? count : 0;
        length -= count > 0 ? (size_t)count : 0;
    }
    return true;
}

enum lq_status lq_log_write(const struct lq_log *log, const char *bytes,
                            size_t length)
{
    const off_t before = lseek(log->file, 0, SEEK_END);

    if (!write_all(log->file, bytes, length)) {
        const int reason = errno;

        /* no half a line, unless the file can only grow */
        if (before < 0 || ftruncate(log->file, before)) {
            (void)write_all(log->file, "\n", 1);
        }
        errno = reason;
        return lq_log_fail(log, "write");
    }
    return LQ_OK;
}

enum lq_status lq_log_flush(struct lq_log *log)
{
    const size_t length = log->pending.length;

    log->pending.length = 0;
    if (log->arena.failed) {
        return LQ_NOMEM;
    }
    return length > 0 ? lq_log_write(log, log->pending.bytes, length) : LQ_OK;
}

enum lq_status lq_log_accept(struct lq_log *log, size_t start)
{
    if (log->pending.length > start + LQ_LINE_MAX_BYTES) {
        /* it could not be read again, so the message must not be deleted */
        log->pending.length = start;
        (void)lq_error(
            log->diags, NULL,
            "cannot write '%s': a message needs a line of more than %zu MiB",
            log->shown, LQ_LINE_MAX_BYTES >> 20);
        return LQ_IO;
    }
    return log->pending.length > PENDING_MAX_BYTES
               ? lq_log_flush(log)
               : lq_arena_status(&log->arena, LQ_OK);
}

/* macOS has no fdatasync(), and its fsync() stops at the drive's cache. */
static int sync_data(int file)
{
#ifdef F_FULLFSYNC
    return fcntl(file, F_FULLFSYNC) == 0 ? 0 : fsync(file);
#else
    return fdatasync(file);
#endif
}

enum lq_status lq_log_sync(struct lq_log *log)
{
    const enum lq_status status = lq_log_flush(log);

    /* what is no file, such as a pipe, has no disk */
    return status == LQ_OK && sync_data(log->file) && errno != EINVAL &&
                   errno != EROFS
               ? lq_log_fail(log, "write")
               : status;
}

/* Opens a file, or what the run has kept of a stream; else NULL and errno. */
static FILE *open_lines(const char *path, const struct lq_diags *diags)
{
    const struct lq_kept_input *const kept =
        lq_kept_input(path, diags->lasting);

    if (kept && kept->length > 0) {
        return fmemopen(kept->bytes, kept->length, "r");
    }
    /* fmemopen() may refuse a size of 0 */
    const int descriptor = lq_open_input(kept ? "/dev/null" : path);
    FILE *const file = descriptor < 0 ? NULL : fdopen(descriptor, "r");

    if (descriptor >= 0 && !file) {
        (void)close(descriptor);
    }
    return file;
}

void lq_log_lines_open(struct lq_log_lines *lines, const char *path,
                       struct lq_diags *diags)
{
    *lines = (struct lq_log_lines){.diags = diags,
                                   .place.file = lq_shown(diags->arena, path),
                                   .limit = LQ_LINE_MAX_BYTES};
    lq_arena_init(&lines->scratch);
    lines->file = open_lines(path, diags);
    lines->status = lines->file ? LQ_OK : fail(diags, "read", path);
}

static enum lq_status status_of(const struct lq_log_lines *lines)
{
    return lq_arena_status(lines->diags->arena,
                           lq_arena_status(&lines->scratch, lines->status));
}

enum lq_status lq_log_lines_close(struct lq_log_lines *lines)
{
    if (lines->file) {
        (void)fclose(lines->file);
    }
    free(lines->text);
    lq_arena_free(&lines->scratch);
    return status_of(lines);
}

/* Makes room for a longer line, up to the limit and a NUL. */
static enum lq_status grow(struct lq_log_lines *lines)
{
    const size_t doubled = lines->room > 0 ? 2 * lines->room : BUFSIZ;
    const size_t room = doubled < lines->limit ? doubled : lines->limit + 1;
    char *text = NULL;

    if (lines->room > lines->limit) {
        return lq_error(lines->diags, &lines->place,
                        "line must be at most %zu MiB", lines->limit >> 20);
    }
    /* only at the start: a power failure can leave zeros later in a file */
    if (lines->room > 0 && lines->number == 0 && lines->text[0] == '\0') {
        return lq_error(lines->diags, &lines->place,
                        "file must be text, but begins with a NUL byte");
    }
    text = realloc(lines->text, room);
    if (!text) {
        return LQ_NOMEM;
    }
    lines->text = text;
    lines->room = room;
    return LQ_OK;
}

/* One byte for the decoder, or its end, yields at most two characters. */
static int keep_decoded(void *data, const char *bytes, size_t length)
{
    struct lq_log_lines *const lines = data;

    memcpy(lines->decoded + lines->decoded_count, bytes, length);
    lines->decoded_count += length;
    return 0;
}

/* As getc(), but it waits for a non-blocking stream. */
static inline int read_byte(FILE *file)
{
    int byte = EOF;

    while ((byte = getc_unlocked(file)) == EOF && ferror(file) &&
           errno == EAGAIN && lq_read_again(fileno(file))) {
        clearerr(file);
    }
    return byte;
}

/* Decodes until there is a byte to return, or the file ends. */
static void decode_more(struct lq_log_lines *lines)
{
    const struct lilyq_sink sink = {keep_decoded, lines};

    lines->decoder.sink = &sink;
    for (int next = 0; lines->decoded_count == 0 && next != EOF;) {
        next = read_byte(lines->file);
        (void)(next == EOF
                   ? lq_decoder_finish(&lines->decoder)
                   : lq_decoder_write(&lines->decoder, &(char){(char)next}, 1));
    }
    lines->decoder.sink = NULL;
}

/* The next byte of the file as UTF-8, or EOF. */
static int next_byte(struct lq_log_lines *lines)
{
    int byte = EOF;

    if (lines->decoded_count == 0 && lines->decoder.encoding.unit_bytes == 1) {
        return read_byte(lines->file);
    }
    decode_more(lines);
    if (lines->decoded_count > 0) {
        byte = (unsigned char)lines->decoded[0];
        memmove(lines->decoded, lines->decoded + 1, --lines->decoded_count);
    }
    return byte;
}

/* getline() has no limit, and fgets() cannot tell a NUL from the end. */
bool lq_log_lines_next(struct lq_log_lines *lines)
{
    size_t length = 0;
    int byte = 0;

    if (status_of(lines) != LQ_OK) {
        return false;
    }
    lq_arena_free(&lines->scratch);
    lines->place.line = (unsigned)lines->number + 1;
    for (;; lines->text[length++] = (char)byte) {
        lines->status = length < lines->room ? LQ_OK : grow(lines);
        if (lines->status != LQ_OK) {
            return false;
        }
        byte = next_byte(lines);
        if (byte == EOF || byte == '\n') {
            break;
        }
    }
    if (ferror(lines->file)) {
        lines->status = fail(lines->diags, "read", lines->place.file);
        return false;
    }
    if (length == 0 && byte == EOF) {
        return false;
    }
    if (lines->number++ == 0) {
        lines->end = lines->decoder.encoding.mark_bytes;
    }
    lines->whole = byte == '\n';
    lines->end += length + lines->whole;
    lines->length = length - (lines->whole && length > 0 &&
                              lines->text[length - 1] == '\r');
    lines->text[lines->length] = '\0';
    return true;
}

/* Turns a byte order mark into white space, so that offsets stay valid. */
static bool is_blank(struct lq_log_lines *lines)
{
    static const char mark[] = "\xef\xbb\xbf";

    if (lq_has_prefix(lines->text, mark)) {
        memset(lines->text, ' ', strlen(mark));
    }
    return strspn(lines->text, " \t\r") == lines->length;
}

bool lq_log_records_next(struct lq_log_lines *lines)
{
    do {
        if (!lq_log_lines_next(lines)) {
            return false;
        }
    } while (is_blank(lines));
    if (!lines->whole) {
        const json_t *const value =
            lq_json_try(lines->text, lines->length,
                        LQ_JSON_EXACT | LQ_JSON_BINARY, &lines->scratch);

        lines->whole = json_is_object(value);
    }
    return !lines->scratch.failed;
}

const char *lq_log_parse(struct lq_log_lines *lines, struct lq_letter_line *out)
{
    const struct lq_bytes text = {(const uint8_t *)lines->text, lines->length};
    struct lq_diags own;

    lq_diags_init(&own, &lines->scratch);
    if (lq_line_read(text, NULL, &own, out) == LQ_NOMEM) {
        lines->status = LQ_NOMEM;
        *out = (struct lq_letter_line){.queue = "", .dead_letter_queue = ""};
        return NULL;
    }
    return own.items.count > 0 ? lq_diags_at(&own, 0)->text : NULL;
}

enum lq_status lq_log_end_line(const struct lq_log *log)
{
    const off_t size = lseek(log->file, 0, SEEK_END);
    char last = '\n';

    if (size > 0 && pread(log->file, &last, 1, size - 1) < 0) {
        return lq_log_fail(log, "read");
    }
    return last == '\n' ? LQ_OK : lq_log_write(log, "\n", 1);
}
