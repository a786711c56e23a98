#include "dlq/export.h"

#include "base/text.h"
#include "letter/line.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* How each line begins: with the queue of the letter. */
#define BEGINNING "{\"queue\":"

static enum lq_status note(struct lq_export *file, const char *digest,
                           struct lq_arena *arena)
{
    size_t *const fresh = lq_alloc(arena, sizeof(*fresh));
    void *held = NULL;
    enum lq_status status = LQ_NOMEM;

    if (fresh) {
        status =
            lq_map_add(&file->letters, lq_strdup(arena, digest), fresh, &held);
    }
    if (status == LQ_OK) {
        ++*(size_t *)held;
    }
    return status;
}

static enum lq_status refuse(struct lq_diags *diags,
                             const struct lq_place *place)
{
    return lq_error(diags, place,
                    "must be an exported message: an export can only be added "
                    "to a file of exported messages");
}

/* Takes a whole line; the scratch arena has memory for it. */
static enum lq_status take_line(struct lq_export *file,
                                const struct lq_log_lines *lines,
                                struct lq_arena *scratch)
{
    const struct lq_place place = {.file = lines->shown,
                                   .line = (unsigned)lines->number};
    struct lq_diags *const diags = lines->diags;
    struct lq_diags unheard;
    struct lq_letter_line line;
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, scratch);
    status = lq_line_read(
        (struct lq_bytes){(const uint8_t *)lines->text, lines->length}, &place,
        &unheard, &line);
    if (status == LQ_INVALID || (status == LQ_OK && !line.has_message)) {
        return refuse(diags, &place);
    }
    if (status == LQ_OK && *line.dead_letter_queue &&
        !lq_str_equal(line.dead_letter_queue, file->dlq)) {
        return LQ_OK;
    }
    return status == LQ_OK ? note(file, line.brief.digest, diags->arena)
                           : status;
}

/* Removes a line that is incomplete. */
static enum lq_status cut(const struct lq_export *file,
                          const struct lq_log_lines *lines)
{
    const struct lq_place place = {.file = lines->shown,
                                   .line = (unsigned)lines->number};
    const size_t known = strlen(BEGINNING);

    if (strncmp(lines->text, BEGINNING,
                lines->length < known ? lines->length : known) != 0) {
        return refuse(lines->diags, &place);
    }
    lq_warning(lines->diags, &place, "the line is incomplete, and is removed");
    return ftruncate(file->log.file, (off_t)(lines->end - lines->length))
               ? lq_log_fail(&file->log, "write")
               : LQ_OK;
}

static enum lq_status read_letters(struct lq_export *file,
                                   struct lq_log_lines *lines)
{
    struct lq_arena scratch;
    bool more = true;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && more) {
        status = lq_log_records_next(lines, &more);
        lq_arena_init(&scratch);
        if (status == LQ_OK && more) {
            status = lines->whole ? take_line(file, lines, &scratch)
                                  : cut(file, lines);
        }
        lq_arena_free(&scratch);
    }
    return status;
}

/* Whether there is something to be read: a device or a pipe may have no end. */
static bool is_file(const struct lq_export *file)
{
    struct stat about;

    return fstat(file->log.file, &about) == 0 && S_ISREG(about.st_mode);
}

enum lq_status lq_export_open(struct lq_export *file, const char *path,
                              const char *dlq, struct lq_diags *diags)
{
    struct lq_log_lines lines = {.file = NULL};
    enum lq_status status = lq_log_open(&file->log, path, LQ_LOG_ANY, diags);

    file->dlq = dlq;
    lq_map_init(&file->letters, diags->arena);
    if (status != LQ_OK || !is_file(file)) {
        return status;
    }
    status = lq_log_lines_open(&lines, path, diags);
    if (status == LQ_OK) {
        status = read_letters(file, &lines);
    }
    lq_log_lines_close(&lines);
    return status == LQ_OK ? lq_log_end_line(&file->log) : status;
}

enum lq_status lq_export_close(struct lq_export *file)
{
    const enum lq_status status =
        file->log.file < 0 ? LQ_OK : lq_log_sync(&file->log);

    lq_log_close(&file->log);
    return status;
}

bool lq_export_has(struct lq_export *file, const char *digest)
{
    size_t *const count = lq_map_get(&file->letters, digest);

    if (!count || *count == 0) {
        return false;
    }
    --*count;
    return true;
}
