#include "messages/dlq/copy.h"

#include "core/base/base64.h"
#include "messages/format/digest.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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

    if (!run->queue) {
        object = lq_json_with(object, "dead_letter_queue",
                              lq_json_string(run->dead_letter_queue));
    }
    const char *const text = lq_json_print(object, JSON_COMPACT, arena);
    return *text ? lq_strndup(arena, text, strlen(text) - 1) : text;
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

/* `opening` is from opening_of(). `scratch` gets its memory back. */
static enum lq_status add_message(struct lq_log *copy, const char *opening,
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
    lq_buffer_add(line, opening);
    lq_buffer_add(line, ",\"digest\":\"");
    lq_buffer_add(line, digest);
    add_bytes(line, "\",\"message\":{\"exchange\":", message->exchange,
              scratch);
    add_bytes(line, ",\"routing_key\":", message->routing_key, scratch);
    add_bytes(line, ",\"properties\":", message->properties, scratch);
    add_bytes(line, ",\"body\":", message->body, scratch);
    lq_buffer_add(line, "}}\n");
    lq_arena_release(scratch, &mark);
    return scratch->failed ? LQ_NOMEM : lq_log_accept(copy, start);
}

enum lq_status lq_copy_write(struct lq_dlq_job *job, const char *path)
{
    struct lq_diags *const diags = job->session.diags;
    const char *const opening = opening_of(&job->run, diags->arena);
    struct stat file;
    /* anything else of that name, such as a link, is reported as existing */
    const bool appends = lstat(path, &file) == 0 && S_ISREG(file.st_mode) &&
                         file.st_uid == geteuid();
    const off_t start = appends ? file.st_size : 0;
    struct lq_log copy;
    struct lq_message message;
    enum lq_status status =
        lq_log_open(&copy, path, appends ? LQ_LOG_MORE : LQ_LOG_NEW, diags);

    if (status != LQ_OK) {
        lq_log_close(&copy);
        return status;
    }
    status = appends && fchmod(copy.file, S_IRUSR | S_IWUSR) != 0
                 ? lq_log_fail(&copy, "protect")
                 : lq_log_end_line(&copy);
    for (size_t i = 0; i < job->tasks.count && status == LQ_OK; ++i) {
        if (start > 0 && job->tasks.items[i].noted < job->resume.recorded) {
            continue;
        }
        lq_consumer_heartbeat(job->session.consumer);
        status = lq_task_read(&job->tasks, i, &message);
        if (status == LQ_OK) {
            status = add_message(&copy, opening, &message, &job->scratch);
        }
    }
    if (status == LQ_OK) {
        status = lq_log_sync(&copy);
    }
    if (status == LQ_OK) {
        job->result->copy = copy.shown;
    } else if (start == 0) {
        (void)unlink(path);
    } else if (ftruncate(copy.file, start) != 0) {
        lq_log_fail(&copy, "truncate");
    }
    lq_log_close(&copy);
    return status;
}
