#include "dlq/copy.h"

#include "base/base64.h"
#include "letter/digest.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PENDING_MAX_BYTES ((size_t)256 * 1024)

const char *lq_copy_path(const char *journal, const struct lq_run *run,
                         struct lq_arena *arena)
{
    const char *const slash = strrchr(journal, '/');

    /* the id may come from a file, and must not lead to another directory */
    return lq_format(arena, "%.*slilyq-%.*s.copy",
                     slash ? (int)(slash - journal) + 1 : 0, journal,
                     (int)strcspn(run->id, "/"), run->id);
}

/* Returns the start of a line: an object without its closing brace. */
static const char *opening_of(const struct lq_run *run, struct lq_arena *arena)
{
    json_t *object = json_pack("{s:o, s:n, s:n}", "queue",
                               lq_json_string(run->queue ? run->queue : ""),
                               "event_id", "reason");
    const char *text = NULL;

    if (!run->queue) {
        object = lq_json_with(object, "dead_letter_queue",
                              lq_json_string(run->dead_letter_queue));
    }
    text = lq_json_print(object, JSON_COMPACT, arena);
    return *text ? lq_strndup(arena, text, strlen(text) - 1) : text;
}

enum lq_status lq_copy_open(struct lq_copy_file *copy, const char *path,
                            const struct lq_run *run, struct lq_diags *diags)
{
    struct stat file;
    /* anything else of that name, such as a link, is reported as existing */
    const bool appends = lstat(path, &file) == 0 && S_ISREG(file.st_mode) &&
                         file.st_uid == geteuid();
    enum lq_status status = LQ_OK;

    *copy = (struct lq_copy_file){
        .path = path, .start = -1, .opening = opening_of(run, diags->arena)};
    lq_arena_init(&copy->arena);
    lq_buffer_init(&copy->pending, &copy->arena);
    status = lq_log_open(&copy->log, path, appends ? LQ_LOG_MORE : LQ_LOG_NEW,
                         diags);
    if (status != LQ_OK) {
        return status;
    }
    copy->start = appends ? file.st_size : 0;
    return appends && fchmod(copy->log.file, S_IRUSR | S_IWUSR) != 0
               ? lq_log_fail(&copy->log, "protect")
               : lq_log_end_line(&copy->log);
}

static enum lq_status flush(struct lq_copy_file *copy)
{
    const size_t length = copy->pending.length;

    copy->pending.length = 0;
    return lq_log_write(&copy->log, copy->pending.bytes, length);
}

/* Base64 needs no escaping, which is what makes an export slow. */
static void add_bytes(struct lq_buffer *line, const char *before,
                      struct lq_bytes bytes, struct lq_arena *scratch)
{
    lq_buffer_add(line, before);
    lq_buffer_add(line, "{\"base64\":\"");
    lq_buffer_add(line, lq_base64(bytes, scratch));
    lq_buffer_add(line, "\"}");
}

enum lq_status lq_copy_add(struct lq_copy_file *copy,
                           const struct lq_message *message,
                           struct lq_arena *scratch)
{
    const struct lq_arena_mark mark = lq_arena_mark(scratch);
    struct lq_buffer *const line = &copy->pending;
    const size_t start = line->length;
    char digest[LQ_SHA256_TEXT];

    if (lq_digest(message, scratch, digest) != LQ_OK) {
        return LQ_NOMEM;
    }
    lq_buffer_add(line, copy->opening);
    lq_buffer_add(line, ",\"digest\":\"");
    lq_buffer_add(line, digest);
    add_bytes(line, "\",\"message\":{\"exchange\":", message->exchange,
              scratch);
    add_bytes(line, ",\"routing_key\":", message->routing_key, scratch);
    add_bytes(line, ",\"properties\":", message->properties, scratch);
    add_bytes(line, ",\"body\":", message->body, scratch);
    lq_buffer_add(line, "}}\n");
    lq_arena_release(scratch, &mark);
    if (line->failed || scratch->failed) {
        return LQ_NOMEM;
    }
    if (line->length - start > LQ_LINE_MAX_BYTES) {
        (void)lq_error(
            copy->log.diags, NULL,
            "cannot write '%s': a message needs a line of more than %zu MiB",
            copy->log.shown, LQ_LINE_MAX_BYTES >> 20);
        return LQ_IO;
    }
    return line->length > PENDING_MAX_BYTES ? flush(copy) : LQ_OK;
}

enum lq_status lq_copy_close(struct lq_copy_file *copy, enum lq_status status)
{
    if (status == LQ_OK) {
        status = flush(copy);
    }
    if (status == LQ_OK) {
        status = lq_log_sync(&copy->log);
    }
    if (status != LQ_OK && copy->start == 0) {
        (void)unlink(copy->path);
    } else if (status != LQ_OK && copy->start > 0 &&
               ftruncate(copy->log.file, (off_t)copy->start) != 0) {
        (void)lq_log_fail(&copy->log, "truncate");
    }
    lq_log_close(&copy->log);
    lq_arena_free(&copy->arena);
    return status;
}
