#include "transfer/delete.h"

#include "compare/answer.h"
#include "transfer/members.h"

#include <poll.h>

/* Followers stop after delete-ok; a new member cannot start until they have. */
#define FOLLOWER_STOP_MILLIS 100
/* For a member that starts or is busy; too short for a node to restart. */
#define BUSY_MEMBER_MILLIS 1500

/* Updates all depths, with one wait for those that are not decided yet. */
static enum lq_status refresh(struct lq_session *session,
                              const struct lq_deletion *deletions, size_t count)
{
    struct lq_depth *const depths =
        lq_alloc_array(session->diags->arena, count, sizeof(*depths));
    enum lq_status status = LQ_OK;

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        depths[i] = *deletions[i].depth;
    }
    status = lq_depth_wait(session, depths, count, LQ_DEPTH_DECIDED,
                           LQ_DEPTH_TIMEOUT_MILLIS);
    for (size_t i = 0; i < count; ++i) {
        *deletions[i].depth = depths[i];
    }
    return status;
}

static enum lq_status send_request(struct lq_session *session,
                                   struct lq_request request)
{
    struct lq_answer answer = {.kind = LQ_UNSENT};
    enum lq_status status = LQ_OK;

    lq_stages_add(&session->stages, request, &answer);
    status = lq_stages_run(&session->stages, true);
    if (answer.kind != LQ_DENIED) {
        return status;
    }
    (void)lq_session_refuse(
        session, "%s",
        lq_reason_text(&request, &answer, session->diags->arena));
    return status == LQ_OK ? LQ_REFUSED : status;
}

static enum lq_status delete_if_empty(struct lq_session *session,
                                      const struct lq_deletion *deletion)
{
    struct lq_depth *const depth = deletion->depth;
    const struct lq_queue queue = {.name = depth->queue};
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(session, depth->queue, &stats);

    if (status != LQ_OK || !stats.exists) {
        return status;
    }
    lq_depth_update(depth, &depth->totals, &stats, depth->read_at);
    if (depth->consumers > 0) {
        return lq_session_refuse(
            session, "queue '%s' was not deleted: it has a consumer",
            depth->queue);
    }
    if (deletion->never_bound ? depth->total.value > 0 : !depth->empty) {
        return lq_session_refuse(
            session, "queue '%s' was not deleted: it holds %s", depth->queue,
            lq_depth_text(depth, session->diags->arena));
    }
    return send_request(session, (struct lq_request){depth->classic
                                                         ? LQ_DELETE_IDLE_QUEUE
                                                         : LQ_DELETE_QUEUE,
                                                     {.queue = &queue}});
}

/* Waits for the members of all queues; `*replicated` has a flag for each. */
static enum lq_status await_members(struct lq_session *session,
                                    const struct lq_deletion *deletions,
                                    size_t count, bool **replicated)
{
    struct lq_arena *const arena = session->diags->arena;
    const char **const queues =
        (const char **)lq_alloc_array(arena, count, sizeof(*queues));

    *replicated = lq_alloc_array(arena, count, sizeof(bool));
    if (!queues || !*replicated) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        queues[i] = deletions[i].depth->queue;
    }
    return session->management
               ? lq_members_require(session,
                                    &(struct lq_members_check){
                                        .need = LQ_NEED_WHOLE,
                                        .queues = queues,
                                        .count = count,
                                        .wait_millis = LQ_MEMBERS_WAIT_MILLIS,
                                        .replicated = *replicated})
               : LQ_OK;
}

static enum lq_status check_members(struct lq_session *session,
                                    const char *queue, bool is_new)
{
    return lq_members_require(
        session, &(struct lq_members_check){.queues = &queue,
                                            .count = 1,
                                            .wait_millis = BUSY_MEMBER_MILLIS,
                                            .repairs = is_new});
}

/* Declares the replacement of a queue that was just deleted. */
static enum lq_status replace(struct lq_session *session,
                              struct lq_deletion *deletion)
{
    const struct lq_queue *const queue = deletion->replacement;
    enum lq_status status = LQ_OK;

    if (deletion->unverified) {
        (void)poll(NULL, 0, FOLLOWER_STOP_MILLIS);
    }
    status = send_request(
        session, (struct lq_request){LQ_DECLARE_QUEUE, {.queue = queue}});
    deletion->replaced = status == LQ_OK;
    if (status == LQ_OK && deletion->unverified) {
        status = check_members(session, queue->name, true);
        deletion->unverified = status != LQ_OK;
    }
    return status;
}

/* A queue that has messages or consumers stays, and that is LQ_OK too. */
static enum lq_status run_deletion(struct lq_session *session,
                                   struct lq_deletion *deletion,
                                   bool replicated)
{
    const char *const queue = deletion->depth->queue;
    enum lq_status status =
        replicated ? check_members(session, queue, false) : LQ_OK;

    if (status != LQ_OK) {
        return status;
    }
    status = delete_if_empty(session, deletion);
    if (status == LQ_REFUSED) {
        return LQ_OK;
    }
    deletion->unverified = replicated && !deletion->depth->classic &&
                           deletion->replacement &&
                           lq_queue_is_quorum(deletion->replacement);
    if (status != LQ_OK) {
        return status;
    }
    deletion->deleted = true;
    if (deletion->depth->classic) {
        status = lq_session_catch_up(session);
    }
    *deletion->depth = lq_depth_of(queue);
    return status == LQ_OK && deletion->replacement ? replace(session, deletion)
                                                    : status;
}

enum lq_status lq_delete_queues(struct lq_session *session,
                                struct lq_deletion *deletions, size_t count)
{
    bool *replicated = NULL;
    enum lq_status status =
        await_members(session, deletions, count, &replicated);
    bool kept = false;

    if (status == LQ_OK) {
        status = refresh(session, deletions, count);
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (lq_session_is_cancelled(session)) {
            return LQ_REFUSED;
        }
        status = run_deletion(session, &deletions[i], replicated[i]);
        kept |= !deletions[i].deleted;
    }
    return status == LQ_OK && kept ? LQ_REFUSED : status;
}
