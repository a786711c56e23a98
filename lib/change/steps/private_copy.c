#include "change/steps/private_copy.h"

#include "change/steps/aside.h"
#include "change/steps/temporary.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "messages/transfer/members.h"

#include <sys/statvfs.h>
#include <unistd.h>

/* The spill takes at most this part of the free space: a broker may share it.
 */
#define SPACE_DIVISOR 4

#define UNPROVEN                                                               \
    "this user cannot list the nodes, so a partition of the cluster may go "   \
    "unseen"
#define FULL_CHECK "the tag 'monitoring' gives the full check"

void lq_private_copy_init(struct lq_private_copy *copy, struct lq_arena *arena)
{
    *copy = (struct lq_private_copy){.spill.diags = &copy->spill_errors};
    lq_diags_init(&copy->spill_errors, arena);
    lq_array_init(&copy->list, sizeof(struct lq_queue_copy *));
    lq_array_init(&copy->asides, sizeof(struct lq_aside_queue *));
    lq_map_init(&copy->by_name, arena);
}

static bool has_moves(const struct lq_steps *steps)
{
    for (size_t i = 0; i < steps->items.count; ++i) {
        if (lq_step_at(steps, i)->kind == LQ_STEP_MOVE) {
            return true;
        }
    }
    return false;
}

/* Where a rescue file would be created, or NULL. */
static const char *writable_directory(const struct lq_session *session)
{
    const char *const named = lq_rescue_directory(session->rescue_directory);

    if (access(named, W_OK | X_OK) == 0) {
        return named;
    }
    return access("/tmp", W_OK | X_OK) == 0 ? "/tmp" : NULL;
}

enum lq_status lq_private_copy_decide(struct lq_session *session,
                                      const struct lq_steps *steps,
                                      const struct lq_partition *partition)
{
    const char *const directory = writable_directory(session);
    struct statvfs disk;

    session->copy->spill.directory = directory;
    if (directory && statvfs(directory, &disk) == 0) {
        session->copy->room =
            (uint64_t)disk.f_bavail * disk.f_frsize / SPACE_DIVISOR;
    }
    session->copy->single = partition->state == LQ_CLUSTER_SINGLE;
    session->copy->wanted = partition->state == LQ_CLUSTER_UNKNOWN;
    if (!session->copy->wanted) {
        return LQ_OK;
    }
    if (!has_moves(steps)) {
        lq_warning(session->diags, NULL, UNPROVEN "; " FULL_CHECK);
        return LQ_OK;
    }
    if (!directory) {
        return lq_session_refuse(
            session,
            UNPROVEN ", and no directory takes a copy of the moved messages: "
                     "name one in LILYQ_RESCUE_DIR; " FULL_CHECK);
    }
    lq_warning(session->diags, NULL,
               UNPROVEN ": a copy of the moved messages is kept in directory "
                        "'%s'; " FULL_CHECK,
               directory);
    lq_warning_about(session->diags, LQ_HARM_LOSS,
                     "without the tag 'monitoring', a partition may go unseen, "
                     "so a copy of the moved messages is kept in directory ",
                     directory, "");
    return LQ_OK;
}

enum lq_status lq_private_copy_reconsider(struct lq_session *session)
{
    enum lq_cluster_state state = LQ_CLUSTER_UNKNOWN;

    if (session->copy->single) {
        return LQ_OK;
    }
    const enum lq_status status = lq_members_require_majority(session, &state);
    session->copy->wanted |= state != LQ_CLUSTER_WHOLE;
    return status == LQ_REFUSED ? LQ_LOST : status;
}

/* Moves the messages of a queue from the spill to its rescue file. */
static void write_file(struct lq_private_copy *all, struct lq_queue_copy *copy)
{
    const uint64_t *const runs = copy->runs.items;
    struct lq_message message;

    lq_rescue_file_reopen(&copy->file);
    for (size_t i = 0; i < copy->runs.count; ++i) {
        all->spill.next = runs[2 * i];
        for (uint64_t left = runs[2 * i + 1]; left > 0; --left) {
            if (lq_spill_read(&all->spill, all->spill.next, &message) !=
                LQ_OK) {
                copy->has_gap = true;
                break;
            }
            lq_rescue_file_add(&copy->file, &message);
        }
    }
    copy->runs.count = 0;
    all->last = NULL;
}

struct lq_queue_copy *lq_queue_copy_open(struct lq_session *session,
                                         const struct lq_step *move,
                                         bool resumes)
{
    struct lq_arena *const arena = session->diags->arena;
    const bool to_temporary = lq_is_temporary(move->to);
    const char *const queue = to_temporary ? move->name : move->to;
    struct lq_queue_copy *copy = lq_map_get(&session->copy->by_name, queue);

    if (!copy && (copy = lq_alloc(arena, sizeof(*copy)))) {
        lq_array_init(&copy->runs, 2 * sizeof(uint64_t));
        copy->file =
            (struct lq_rescue_file){.arena = arena,
                                    .queue = queue,
                                    .directory = session->rescue_directory};
        copy->covers_temporary = to_temporary && !resumes;
        lq_array_add(&session->copy->list, &copy, arena);
        lq_map_keep(&session->copy->by_name, queue, copy);
    }
    if (copy && session->copy->wanted) {
        write_file(session->copy, copy);
    }
    return copy;
}

bool lq_queue_copy_add(struct lq_private_copy *all, struct lq_queue_copy *copy,
                       const struct lq_message *message)
{
    uint64_t run[2] = {0, 0};

    if (all->wanted) {
        lq_rescue_file_reopen(&copy->file); /* it may be saved during a move */
        lq_rescue_file_add(&copy->file, message);
        return !copy->file.failed;
    }
    if (all->spill.filed >= all->room ||
        lq_spill_add(&all->spill, message, run) != LQ_OK ||
        (all->last != copy &&
         !lq_array_add(&copy->runs, run, copy->file.arena))) {
        all->room = 0;
        copy->has_gap = true;
        return true;
    }
    all->last = copy;
    ++((uint64_t *)copy->runs.items)[2 * copy->runs.count - 1];
    return true;
}

bool lq_queue_copy_save(struct lq_session *session, const char *queue)
{
    struct lq_queue_copy *const copy =
        lq_map_get(&session->copy->by_name, queue);

    if (copy) {
        copy->is_needed = true;
        write_file(session->copy, copy);
    }
    return copy && lq_queue_copy_close(session, copy) && !copy->has_gap;
}

bool lq_queue_copy_close(const struct lq_session *session,
                         struct lq_queue_copy *copy)
{
    lq_rescue_file_close(&copy->file, true);
    lq_rescue_file_announce(&copy->file, session->hooks);
    return !copy->file.failed;
}

enum lq_status lq_private_copy_mark(struct lq_session *session)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0;
         session->copy && i < session->copy->list.count && status == LQ_OK;
         ++i) {
        struct lq_queue_copy *const copy =
            lq_array_pointer(&session->copy->list, i);

        if (copy->needs_mark && copy->file.count > 0) {
            status = lq_rescue_mark(session, copy->file.queue, copy->file.path,
                                    true);
            copy->needs_mark = status != LQ_OK;
        }
    }
    return status == LQ_REFUSED ? LQ_OK : status;
}

/* When to restore a rescue file. The command follows. */
static const char *restore_advice(const struct lq_queue_copy *copy)
{
    if (copy->has_loss) {
        return "unless a client has taken the missing messages, get them back, "
               "and the others twice: make "
               "room in the queue and";
    }
    if (copy->is_needed) {
        return "restoring it delivers them all again, so only if messages turn "
               "out to be missing, make room in the queue and";
    }
    return "delete it once they are consumed or the cluster is known to be "
           "whole; if a node's restart loses them, declare the queue again and";
}

void lq_private_copy_end(struct lq_private_copy *copy, const char *vhost,
                         struct lq_diags *diags)
{
    struct lq_queue_copy *const *const queues =
        (struct lq_queue_copy *const *)copy->list.items;
    struct lq_arena *const arena = diags->arena;

    lq_spill_free(&copy->spill);
    for (size_t i = 0; i < copy->asides.count; ++i) {
        lq_aside_end(lq_array_pointer(&copy->asides, i), vhost, diags);
    }
    for (size_t i = 0; i < copy->list.count; ++i) {
        const struct lq_rescue_file *const file = &queues[i]->file;

        if (file->count > 0 && queues[i]->needs_mark) {
            lq_warning(diags, NULL,
                       "'%s' could not be marked on the broker, so diff and "
                       "sync may not report its messages as missing",
                       file->path);
        }
        if (file->count > 0) {
            lq_warning(
                diags, NULL,
                "'%s' has %s copy of the messages that moved for queue '%s': "
                "%s run: lilyq dlq restore --expect %zu %s --vhost %s",
                file->path,
                file->failed || queues[i]->has_gap ? "an incomplete" : "a",
                file->queue, restore_advice(queues[i]), file->count,
                lq_shell_quoted(arena, file->path),
                lq_shell_quoted(arena, vhost));
        }
    }
}
