#include "change/steps/aside.h"

#include "change/steps/demand.h"
#include "change/steps/private_copy.h"
#include "compare/findings/unfinished.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "messages/transfer/drain.h"
#include "messages/transfer/mover.h"
#include "messages/transfer/republish.h"
#include "messages/transfer/rescue_mark.h"

#include <limits.h>
#include <unistd.h>

/* To publish the messages; an alarm that stays would block that for ever. */
#define RETURN_MILLIS 60000

struct lq_aside_queue *lq_aside_open(struct lq_session *session,
                                     const char *queue)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_aside_queue *aside =
        lq_clone(arena,
                 &(struct lq_aside_queue){
                     .file = {.arena = arena,
                              .queue = queue,
                              .directory = session->rescue_directory},
                     .spill = {.diags = session->diags,
                               .directory = session->copy->spill.directory},
                     .positions.item_size = sizeof(uint64_t)},
                 sizeof(*aside));

    return aside && lq_array_add(&session->copy->asides, &aside, arena) ? aside
                                                                        : NULL;
}

enum lq_status lq_rescue_mark(struct lq_session *session, const char *queue,
                              const char *path, bool is_copy)
{
    struct lq_arena *const arena = session->diags->arena;
    char directory[PATH_MAX];

    if (*path != '/' && getcwd(directory, sizeof(directory))) {
        path = lq_joined(arena, directory, "/",
                         path + (lq_has_prefix(path, "./") ? 2 : 0));
    }
    const char *const owner = session->copy->owner;
    const struct lq_argument arguments[] = {
        {LQ_RESCUE_FILE_ARGUMENT, .type = LQ_LONGSTR,
         .text = lq_shown(arena, path)},
        {LQ_RESCUE_QUEUE_ARGUMENT, .type = LQ_LONGSTR, .text = queue},
        {LQ_RESCUE_OWNER_ARGUMENT, .type = LQ_LONGSTR,
         .text = owner ? owner : ""},
        {LQ_RESCUE_COPY_ARGUMENT, .type = LQ_LONGSTR, .text = "yes"}};
    const struct lq_exchange mark = {.name = lq_rescue_mark_name(path, arena),
                                     .type = "fanout",
                                     .arguments = arguments,
                                     .argument_count =
                                         LQ_COUNT_OF(arguments) - !is_copy};
    const struct lq_request request = {LQ_DECLARE_EXCHANGE,
                                       {.exchange = &mark}};

    /* a kill often follows a stop */
    return lq_demand(session, &(struct lq_demand){.requests = &request,
                                                  .count = 1,
                                                  .ignores_stop = true});
}

/* Tells the user and the next run where the messages are. */
static enum lq_status announce(struct lq_aside_queue *aside,
                               struct lq_session *session)
{
    const struct lq_rescue_file *const file = &aside->file;
    struct lq_arena *const arena = file->arena;

    lq_hooks_notice(
        session->hooks,
        lq_shown(
            arena,
            lq_format(arena,
                      "setting the last messages of queue '%s' aside until "
                      "the alarm ends; if lilyq is killed, run: %s",
                      file->queue,
                      lq_restore_command(file->path, session->connection.vhost,
                                         arena))));
    return lq_rescue_mark(session, file->queue, file->path, false);
}

enum lq_status lq_aside_add(struct lq_aside_queue *aside,
                            struct lq_session *session,
                            const struct lq_message *delivered,
                            const struct lq_message *published)
{
    struct lq_rescue_file *const file = &aside->file;
    uint64_t at = 0;

    lq_rescue_file_reopen(file);
    lq_rescue_file_add(file, delivered);
    lq_rescue_file_close(file, true);
    if (file->failed || lq_spill_add(&aside->spill, published, &at) != LQ_OK ||
        !lq_array_add(&aside->positions, &at, file->arena)) {
        return lq_session_refuse(session,
                                 "cannot set the messages of queue '%s' aside: "
                                 "name a directory with room in "
                                 "LILYQ_RESCUE_DIR",
                                 file->queue);
    }
    return file->count == 1 ? announce(aside, session) : LQ_OK;
}

enum lq_status lq_asides_inherit(struct lq_session *session, const char *queue)
{
    const char *const temporary =
        lq_name_join(session->diags->arena, queue, LQ_TEMPORARY_SUFFIX);
    enum lq_status status = LQ_OK;

    for (const struct lq_live_binding *at =
             lq_live_bindings_to(&session->live, temporary);
         at && status == LQ_OK; at = at->next) {
        const char *const path = lq_former_rescue_mark(at);

        status = path ? lq_rescue_mark(session, queue, path, false) : LQ_OK;
    }
    return status;
}

static enum lq_status read_message(void *data, size_t index,
                                   struct lq_arena *scratch,
                                   struct lq_message *out)
{
    struct lq_aside_queue *const aside = data;
    const uint64_t *const positions = aside->positions.items;
    const enum lq_status status =
        lq_spill_read(&aside->spill, positions[index], out);

    if (status == LQ_OK) {
        lq_message_copy(out, scratch);
    }
    return lq_arena_status(scratch, status);
}

static enum lq_status publish(struct lq_aside_queue *aside,
                              struct lq_session *session, uint64_t *duplicates)
{
    static const struct lq_mover_callbacks callbacks = {.prepare =
                                                            read_message};
    struct lq_mover mover = {
        .callbacks = &callbacks,
        .data = aside,
        .hooks = session->hooks,
        .arena = session->diags->arena,
        .count = aside->positions.count,
        .pace = {.window = LQ_DRAIN_WINDOW,
                 .flight = LQ_DRAIN_WINDOW,
                 .until = lq_now_millis() + RETURN_MILLIS}};
    enum lq_status status = lq_publisher_open(&session->connection,
                                              session->diags, &mover.publisher);

    status = status == LQ_OK ? lq_mover_run(&mover) : status;
    lq_publisher_close(mover.publisher);
    aside->is_returned = status == LQ_OK;
    if (!aside->is_returned) { /* all of them will be published again */
        *duplicates += mover.counts.confirmed + mover.counts.doubtful;
    } else if (aside->file.path) {
        lq_rescue_unmark(session, aside->file.path);
        (void)unlink(aside->file.path);
    }
    return status == LQ_IO ? LQ_REFUSED : status;
}

enum lq_status lq_asides_return(struct lq_session *session,
                                uint64_t *duplicates)
{
    const struct lq_array *const all = &session->copy->asides;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < all->count && status != LQ_LOST; ++i) {
        struct lq_aside_queue *const aside = lq_array_pointer(all, i);

        if (!aside->is_returned) {
            status = lq_worse(status, publish(aside, session, duplicates));
        }
    }
    return status;
}

void lq_aside_end(struct lq_aside_queue *aside, const char *vhost,
                  struct lq_diags *diags)
{
    const struct lq_rescue_file *const file = &aside->file;

    lq_spill_free(&aside->spill);
    if (!aside->is_returned && file->count > 0) {
        lq_error(diags, NULL,
                 "queue '%s' lacks the messages that this run has set aside; "
                 "run: %s",
                 file->queue,
                 lq_restore_command(file->path, vhost, file->arena));
    }
}
