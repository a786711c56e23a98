#include "messages/transfer/rescue_file.h"

#include "core/base/hooks.h"
#include "core/base/text.h"
#include "messages/format/line.h"
#include "messages/transfer/copy_marks.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static void create_in(struct lq_rescue_file *file, const char *directory)
{
    const char *const pattern =
        lq_format(file->arena, "%s/lilyq-rescue-XXXXXX", directory);
    char *const path = lq_copy(file->arena, pattern, strlen(pattern));
    const int descriptor = path ? mkstemp(path) : -1;

    file->path = path;
    file->stream = descriptor < 0 ? NULL : fdopen(descriptor, "w");
    if (descriptor >= 0 && !file->stream) {
        (void)close(descriptor);
        (void)unlink(path);
    }
}

const char *lq_rescue_directory(const char *named)
{
    return named && *named ? named : ".";
}

void lq_rescue_file_create(struct lq_rescue_file *file)
{
    create_in(file, lq_rescue_directory(file->directory));
    if (!file->stream) {
        create_in(file, "/tmp");
    }
}

static bool write_line(const struct lq_rescue_file *file,
                       const struct lq_message *message,
                       struct lq_arena *scratch)
{
    struct lq_letter letter;
    struct lq_brief brief;

    lq_letter_read(message, "", &letter);
    if (lq_brief_of(&letter, scratch, &brief) != LQ_OK) {
        return false;
    }
    const char *const line =
        lq_line_exported("", file->queue, &brief, message, scratch);
    return !scratch->failed && fputs(line, file->stream) != EOF &&
           fflush(file->stream) == 0;
}

void lq_rescue_file_add(struct lq_rescue_file *file,
                        const struct lq_message *message)
{
    struct lq_message original = *message;
    struct lq_arena scratch;

    if (!file->path) {
        lq_rescue_file_create(file);
    }
    lq_arena_init(&scratch);
    lq_copy_unmark(file->queue, &original, &scratch);
    file->failed =
        file->failed || !file->stream || !write_line(file, &original, &scratch);
    file->count += !file->failed;
    lq_arena_free(&scratch);
}

void lq_rescue_file_reopen(struct lq_rescue_file *file)
{
    const int descriptor =
        file->path && !file->stream && !file->failed
            ? open(file->path, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC)
            : -1;

    if (descriptor >= 0 && !(file->stream = fdopen(descriptor, "a"))) {
        (void)close(descriptor);
    }
}

void lq_rescue_file_close(struct lq_rescue_file *file, bool keep)
{
    if (!file->stream) {
        return;
    }
    if (keep) {
        file->failed |= fsync(fileno(file->stream)) != 0;
    } else {
        (void)unlink(file->path);
    }
    (void)fclose(file->stream);
    file->stream = NULL;
}

void lq_rescue_file_announce(struct lq_rescue_file *file,
                             const struct lilyq_hooks *hooks)
{
    if (file->is_announced || file->count == 0) {
        return;
    }
    const char *const text = lq_format(
        file->arena, "saved a copy of messages of queue '%s' to file '%s'",
        file->queue, file->path);

    file->is_announced = true;
    lq_hooks_notice(hooks, lq_shown(file->arena, text));
}
