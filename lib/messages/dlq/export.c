#include "messages/dlq/export.h"

#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/base/writer.h"
#include "messages/dlq/log.h"
#include "messages/dlq/read_audit.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* How each line begins: with the entry of the message. */
#define BEGINNING "{\"queue\":"

static enum lq_status refuse(const struct lq_log_lines *lines)
{
    return lq_error(lines->diags, &lines->place,
                    "must be an exported message: an export can only be added "
                    "to a file of exported messages");
}

/* Removes a line that is incomplete. */
static enum lq_status cut(const struct lq_log *log,
                          const struct lq_log_lines *lines)
{
    const size_t known = strlen(BEGINNING);

    if (strncmp(lines->text, BEGINNING, lq_min_size(lines->length, known)) !=
        0) {
        return refuse(lines);
    }
    lq_warning(lines->diags, &lines->place,
               "the line is incomplete, and is removed");
    return ftruncate(log->file, (off_t)(lines->end - lines->length))
               ? lq_log_fail(log, "write")
               : LQ_OK;
}

/*
 * Counts in `known` (size_t * by digest) how often the file has each message.
 * Lines that name a dead-letter queue other than `dlq` do not count.
 */
static enum lq_status read_known(const struct lq_log *log, const char *path,
                                 const char *dlq, struct lq_map *known)
{
    struct lq_log_lines lines;
    struct lq_letter_line line;
    struct stat about;
    enum lq_status status = LQ_OK;

    /* a device or a pipe may have no end */
    if (fstat(log->file, &about) != 0 || !S_ISREG(about.st_mode)) {
        return LQ_OK;
    }
    lq_log_lines_open(&lines, path, log->diags);
    while (lq_log_records_next(&lines)) {
        if (!lines.whole) {
            lines.status = cut(log, &lines);
        } else if (lq_log_parse(&lines, &line) || !line.has_message) {
            lines.status =
                lines.status == LQ_OK ? refuse(&lines) : lines.status;
        } else if (!*line.dead_letter_queue ||
                   lq_str_equal(line.dead_letter_queue, dlq)) {
            size_t *count = lq_alloc(known->arena, sizeof(*count));

            count =
                count ? lq_map_keep(known,
                                    lq_strdup(known->arena, line.brief.digest),
                                    count)
                      : NULL;
            if (count) {
                ++*count;
            }
        }
    }
    status = lq_log_lines_close(&lines);
    return status == LQ_OK ? lq_log_end_line(log) : status;
}

/* Leaves out each message as often as it is `known`: a queue may have it twice.
 */
static enum lq_status write_lines(struct lq_look *look,
                                  const struct lq_map *known,
                                  const struct lilyq_sink *sink,
                                  size_t *skipped)
{
    const struct lq_logical *const logical = look->logical;
    struct lq_arena scratch; /* not the run's, which gets the sink's error */
    enum lq_status status = LQ_OK;
    struct lq_writer writer;

    lq_arena_init(&scratch);
    (void)lq_alloc(&scratch, 1); /* keeps one block between messages */
    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < lq_look_count(look) && status == LQ_OK; ++i) {
        const struct lq_arena_mark mark = lq_arena_mark(&scratch);
        struct lq_letter letter;
        struct lq_brief brief;
        size_t *count = NULL;

        status = lq_look_read(look, i, &letter);
        if (status == LQ_OK) {
            status = lq_brief_of(&letter, &scratch, &brief);
        }
        if (status != LQ_OK) {
            break;
        }
        count = lq_map_get(known, brief.digest);
        if (count && *count > 0) {
            --*count;
            ++*skipped;
        } else {
            lq_write_text(&writer,
                          lq_line_exported(logical->entry->name,
                                           logical->dead_letter_queue, &brief,
                                           &letter.message, &scratch));
        }
        status = lq_arena_status(&scratch, LQ_OK);
        lq_arena_release(&scratch, &mark);
    }
    lq_arena_free(&scratch);
    lq_writer_fail(&writer, status);
    return lq_writer_end(&writer);
}

static enum lq_status begin(struct lq_look *look, const char *audit,
                            struct lq_diags *diags)
{
    const enum lq_status status = lq_look_check(look, true, diags);

    return status == LQ_OK ? lq_read_audit_bodies(audit, look, "export")
                           : status;
}

/* An export stands for all that it selects, unless its limit was reached. */
static enum lq_status check_complete(const struct lq_look *look,
                                     struct lq_diags *diags)
{
    if (!look->incomplete || look->browse.enough) {
        return LQ_OK;
    }
    if (look->delayed > 0) {
        (void)lq_error(
            diags, NULL,
            "the export has %s, and lacks %s of queue '%s': run it "
            "again when they are due",
            lq_counted(diags->arena, lq_look_count(look), "message"),
            lq_counted(diags->arena, look->delayed, "delayed message"),
            look->queue.name);
        return LQ_REFUSED;
    }
    (void)lq_error(diags, NULL,
                   "the export has %s, and may be incomplete: others hold "
                   "messages of queue '%s'; run it again when they are done",
                   lq_counted(diags->arena, lq_look_count(look), "message"),
                   look->queue.name);
    return LQ_REFUSED;
}

enum lq_status lq_export_print(struct lq_look *look, const char *audit,
                               const struct lilyq_sink *sink,
                               struct lq_diags *diags)
{
    static const struct lq_map none;
    size_t skipped = 0;
    enum lq_status status = begin(look, audit, diags);

    if (status == LQ_OK) {
        status = write_lines(look, &none, sink, &skipped);
    }
    return status == LQ_OK ? check_complete(look, diags) : status;
}

static int write_log(void *log, const char *bytes, size_t length)
{
    return lq_log_write(log, bytes, length) == LQ_OK ? 0 : -1;
}

enum lq_status lq_export_save(struct lq_look *look, const char *audit,
                              const char *path, struct lq_diags *diags,
                              struct lilyq_exported *out)
{
    struct lq_log log = {.file = -1};
    const struct lilyq_sink sink = {write_log, &log};
    struct lq_map known = {.arena = diags->arena};
    enum lq_status status = begin(look, audit, diags);

    *out = (struct lilyq_exported){0};
    if (status == LQ_OK) {
        status = lq_log_open(&log, path, LQ_LOG_ANY, diags);
    }
    if (status == LQ_OK) {
        status = read_known(&log, path, look->queue.name, &known);
    }
    if (status == LQ_OK) {
        status = write_lines(look, &known, &sink, &out->known);
    }
    if (status == LQ_OK) {
        out->added = lq_look_count(look) - out->known;
        status = lq_log_sync(&log);
    }
    lq_log_close(&log);
    return status == LQ_OK ? check_complete(look, diags) : status;
}
