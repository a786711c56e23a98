#include "migrate/private_copy.h"

#include "base/shell.h"
#include "base/text.h"
#include "migrate/temporary.h"
#include "transfer/members.h"

#include <unistd.h>

#define UNPROVEN                                                               \
    "this user cannot list the nodes, so a partition of the cluster may go "   \
    "unseen"
#define FULL_CHECK "the tag 'monitoring' gives the full check"

void lq_private_copy_init(struct lq_private_copy *copy, struct lq_arena *arena)
{
    *copy = (struct lq_private_copy){.wanted = false};
    lq_array_init(&copy->list, sizeof(struct lq_queue_copy *));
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
    const char *directory = NULL;

    session->copy->single = partition->state == LQ_CLUSTER_SINGLE;
    session->copy->wanted = partition->state == LQ_CLUSTER_UNKNOWN;
    if (!session->copy->wanted) {
        return LQ_OK;
    }
    if (!has_moves(steps)) {
        lq_warning(session->diags, NULL, UNPROVEN "; " FULL_CHECK);
        return LQ_OK;
    }
    directory = writable_directory(session);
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
    return LQ_OK;
}

enum lq_status lq_private_copy_reconsider(struct lq_session *session)
{
    enum lq_cluster_state state = LQ_CLUSTER_UNKNOWN;
    enum lq_status status = LQ_OK;

    if (!session->copy || session->copy->single) {
        return LQ_OK;
    }
    status = lq_members_require_majority(session, &state);
    session->copy->wanted |= state != LQ_CLUSTER_WHOLE;
    return status == LQ_REFUSED ? LQ_LOST : status;
}

struct lq_queue_copy *lq_queue_copy_open(struct lq_session *session,
                                         const struct lq_step *move,
                                         bool resumes)
{
    struct lq_arena *const arena = session->diags->arena;
    const bool to_temporary = lq_is_temporary(move->to);
    const char *const queue = to_temporary ? move->name : move->to;
    struct lq_queue_copy *copy = NULL;

    if (!session->copy || !session->copy->wanted) {
        return NULL;
    }
    copy = lq_map_get(&session->copy->by_name, queue);
    if (copy) {
        lq_rescue_file_reopen(&copy->file);
    } else if ((copy = lq_alloc(arena, sizeof(*copy)))) {
        copy->file =
            (struct lq_rescue_file){.arena = arena,
                                    .queue = queue,
                                    .directory = session->rescue_directory};
        copy->covers_temporary = to_temporary && !resumes;
        lq_array_add(&session->copy->list, &copy, arena);
        (void)lq_map_keep(&session->copy->by_name, queue, copy);
    }
    return copy;
}

bool lq_queue_copy_close(struct lq_queue_copy *copy)
{
    lq_rescue_file_close(&copy->file, true);
    return !copy->file.failed;
}

void lq_private_copy_report(const struct lq_private_copy *copy,
                            struct lq_diags *diags)
{
    struct lq_queue_copy *const *const queues =
        (struct lq_queue_copy *const *)copy->list.items;
    struct lq_arena *const arena = diags->arena;

    for (size_t i = 0; i < copy->list.count; ++i) {
        const struct lq_rescue_file *const file = &queues[i]->file;

        if (file->count > 0) {
            lq_warning(diags, NULL,
                       "'%s' has %s copy of the messages that moved for queue "
                       "'%s': delete it once they are consumed or the cluster "
                       "is known to be whole; if a node's restart loses them, "
                       "declare the queue again and run:"
                       " lilyq dlq restore --expect %zu %s",
                       file->path, file->failed ? "an incomplete" : "a",
                       file->queue, file->count,
                       lq_shell_quoted(arena, file->path));
        }
    }
}
