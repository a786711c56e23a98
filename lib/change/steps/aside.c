#include "change/steps/aside.h"

#include "change/steps/demand.h"
#include "change/steps/exchange.h"
#include "change/steps/private_copy.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "messages/transfer/drain.h"
#include "messages/transfer/mover.h"
#include "messages/transfer/republish.h"

#include <string.h>
#include <unistd.h>

/* To publish the messages; an alarm that stays would block that for ever. */
#define RETURN_MILLIS 60000
#define ASIDE_KEY "lilyq-aside " /* PATH */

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

/* The command that publishes the messages of the file, printable. */
static const char *restore_command(const struct lq_rescue_file *file,
                                   const char *vhost)
{
    return lq_format(file->arena, "lilyq dlq restore %s --vhost %s",
                     lq_shell_quoted(file->arena, file->path),
                     lq_shell_quoted(file->arena, vhost));
}

/* Has the file's whole path, or only its name if a key cannot be so long. */
static const char *key_of(const struct lq_rescue_file *file)
{
    char directory[UINT8_MAX];
    const bool is_relative =
        *file->path != '/' && getcwd(directory, sizeof(directory));
    const char *const key =
        lq_format(file->arena, ASIDE_KEY "%s%s%s", is_relative ? directory : "",
                  is_relative ? "/" : "",
                  file->path + (lq_has_prefix(file->path, "./") ? 2 : 0));

    return strlen(key) <= UINT8_MAX
               ? key
               : lq_format(file->arena, ASIDE_KEY "%s", strrchr(key, '/') + 1);
}

/* Tells the user and the next run where the messages are. */
static enum lq_status announce(struct lq_aside_queue *aside,
                               struct lq_session *session)
{
    const struct lq_rescue_file *const file = &aside->file;
    struct lq_arena *const arena = file->arena;
    const char *const temporary =
        lq_name_join(arena, file->queue, LQ_TEMPORARY_SUFFIX);

    lq_hooks_notice(
        session->hooks,
        lq_shown(
            arena,
            lq_format(arena,
                      "setting the last messages of queue '%s' aside until "
                      "the alarm ends; if lilyq is killed, run: %s",
                      file->queue,
                      restore_command(file, session->connection.vhost))));
    aside->mark = (struct lq_binding){
        .source = lq_transfer_exchange_name(temporary, arena),
        .destination = temporary,
        .routing_key = key_of(file)};
    return lq_demand_bindings(session, LQ_BIND_QUEUE, &aside->mark, 1);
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

/* The files that a killed run has named on a temporary queue: const char *. */
static struct lq_array earlier_files(const struct lq_live *live,
                                     const char *queue, struct lq_arena *arena)
{
    struct lq_array paths = {.item_size = sizeof(const char *)};

    for (const struct lq_live_binding *at = lq_live_bindings_to(
             live, lq_name_join(arena, queue, LQ_TEMPORARY_SUFFIX));
         at; at = at->next) {
        if (lq_name_is_road(at->source) &&
            lq_has_prefix(at->routing_key, ASIDE_KEY)) {
            const char *const path = at->routing_key + strlen(ASIDE_KEY);

            lq_array_add(&paths, &path, arena);
        }
    }
    return paths;
}

void lq_warn_of_asides(const struct lq_live *live, const char *queue,
                       struct lq_diags *diags)
{
    const struct lq_array paths = earlier_files(live, queue, diags->arena);

    for (size_t i = 0; i < paths.count; ++i) {
        lq_warning(diags, NULL,
                   "an earlier run has set messages of queue '%s' aside in its "
                   "file '%s': restore them after this run",
                   queue, (const char *)lq_array_pointer(&paths, i));
    }
}

void lq_asides_inherit(struct lq_session *session, const char *queue)
{
    const struct lq_array paths =
        earlier_files(&session->live, queue, session->diags->arena);

    for (size_t i = 0; i < paths.count; ++i) {
        struct lq_aside_queue *const aside = lq_aside_open(session, queue);

        if (aside) {
            aside->file.path = lq_array_pointer(&paths, i);
            aside->is_inherited = true;
        }
    }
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
        (void)unlink(aside->file.path);
    }
    if (aside->is_returned && aside->mark.source) {
        status = lq_demand_bindings(session, LQ_UNBIND_QUEUE, &aside->mark, 1);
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

        if (!aside->is_returned && !aside->is_inherited) {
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
    if (!aside->is_returned && (file->count > 0 || aside->is_inherited)) {
        lq_error(diags, NULL,
                 "queue '%s' lacks the messages that %s has set aside; run: %s",
                 file->queue,
                 aside->is_inherited ? "an earlier run" : "this run",
                 restore_command(file, vhost));
    }
}
