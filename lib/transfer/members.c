#include "transfer/members.h"

#include "base/clock.h"

#define POLL_MILLIS 500

/* Returns how many queues have an offline member, and the first of them. */
static size_t count_degraded(const struct lq_cluster *cluster,
                             const struct lq_members_check *check,
                             const char **first)
{
    size_t count = 0;

    for (size_t i = 0; i < check->count; ++i) {
        if (lq_cluster_members(cluster, check->queues[i]).offline &&
            count++ == 0) {
            *first = check->queues[i];
        }
    }
    return count;
}

enum lq_status lq_members_judge(struct lq_session *session,
                                const struct lq_cluster *cluster,
                                const struct lq_members_check *check)
{
    const char *queue = NULL;
    const size_t count = count_degraded(cluster, check, &queue);

    for (size_t i = 0; check->replicated && i < check->count; ++i) {
        check->replicated[i] =
            lq_cluster_members(cluster, check->queues[i]).count > 1;
    }
    if (count == 0) {
        return LQ_OK;
    }
    return lq_session_refuse(
        session,
        "%s, and deleting or replacing such a queue can lose messages: start "
        "or restart that node first",
        lq_offline_text(cluster, queue, count, session->diags->arena));
}

/* Reads into `scratch`, since a run makes many readings. */
static enum lq_status read_cluster(struct lq_session *session,
                                   const struct lq_members_check *check,
                                   struct lq_arena *scratch,
                                   struct lq_cluster *out)
{
    const struct lq_cluster_query query = {.vhost = session->connection.vhost,
                                           .queues = check->queues,
                                           .count = check->count};
    struct lq_diags own;
    enum lq_status status = LQ_OK;

    lq_diags_init(&own, scratch);
    own.logins = session->diags->logins;
    status = lq_cluster_read(session->management, &query, &own, out);
    if (own.error_count > 0 && status != LQ_NOMEM) {
        (void)lq_error(session->diags, NULL, "%s", lq_diags_at(&own, 0)->text);
    }
    return status;
}

enum lq_status lq_members_require(struct lq_session *session,
                                  const struct lq_members_check *check)
{
    const uint64_t until = lq_now_millis() + check->wait_millis;
    bool again = check->count > 0;
    enum lq_status status = again ? lq_session_open_management(session) : LQ_OK;

    while (status == LQ_OK && again) {
        const char *queue = NULL;
        struct lq_cluster cluster;
        struct lq_arena scratch;

        lq_arena_init(&scratch);
        status = read_cluster(session, check, &scratch, &cluster);
        if (status == LQ_OK) {
            again = count_degraded(&cluster, check, &queue) > 0 &&
                    lq_now_millis() < until;
            status = again ? lq_session_sleep(session, POLL_MILLIS)
                           : lq_members_judge(session, &cluster, check);
        }
        lq_arena_free(&scratch);
    }
    return status;
}
