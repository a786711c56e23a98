#include "messages/transfer/members.h"

#include "broker/http/codes.h"
#include "broker/url.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "messages/transfer/poll.h"

#define REPLACE_MEMBER                                                         \
    "replace that member with 'rabbitmq-queues delete_member' and "            \
    "'add_member'"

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

/* Maintenance mode stops members too, and not every API or user sees it. */
static const char *advice(const struct lq_cluster *cluster,
                          struct lq_members members)
{
    if (!members.broken && !members.stopped) {
        return lq_node_advice(cluster, members.offline);
    }
    return members.broken && cluster->nodes > 0
               ? "the node runs, so " REPLACE_MEMBER
               : "unless the node is in maintenance mode, " REPLACE_MEMBER;
}

static bool meets(const struct lq_partition *partition,
                  enum lq_cluster_need need)
{
    if (partition->state == LQ_CLUSTER_MINORITY) {
        return need == LQ_NEED_MEMBERS;
    }
    return partition->state != LQ_CLUSTER_INCOMPLETE || need != LQ_NEED_WHOLE;
}

static enum lq_status refuse_partition(struct lq_session *session,
                                       const struct lq_partition *partition,
                                       enum lq_cluster_need need)
{
    struct lq_arena *const arena = session->diags->arena;

    return lq_session_refuse(
        session, "%s, and %s: %s", lq_partition_text(partition, arena),
        need == LQ_NEED_WHOLE
            ? "deleting or replacing a queue can then lose messages"
            : "the others may not know its queues",

        lq_partition_advice(partition, arena));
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
    if (!meets(&cluster->partition, check->need) &&
        (count == 0 || lq_is_partitioned(&cluster->partition))) {
        return refuse_partition(session, &cluster->partition, check->need);
    }
    if (count == 0) {
        return LQ_OK;
    }
    return lq_session_refuse(
        session,
        "%s, and deleting or replacing such a queue can lose messages: %s",
        lq_offline_text(cluster, queue, count, session->diags->arena),
        advice(cluster, lq_cluster_members(cluster, queue)));
}

static enum lq_status read_cluster(struct lq_session *session,
                                   const struct lq_members_check *check,
                                   bool is_first, struct lq_cluster *out)
{
    const struct lq_cluster_query query = {
        .is_sent = is_first && check->is_sent,
        .vhost = session->connection.vhost,
        .queues = check->queues,
        .count = check->count,
        .partition = check->need != LQ_NEED_MEMBERS};
    struct lq_diags own;

    lq_diags_init(&own, session->diags->arena);
    own.logins = session->diags->logins;
    const enum lq_status status =
        lq_cluster_read(session->management, &query, &own, out);
    if (own.error_count > 0 && status != LQ_NOMEM) {
        lq_error(session->diags, NULL, "%s", lq_diags_at(&own, 0)->text);
    }
    return status;
}

/* Removes a member with its log, and adds a new one on the same node. */
static enum lq_status replace_member(struct lq_session *session,
                                     const char *queue, const char *node)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const path =
        lq_format(arena, "queues/quorum/%s/%s/replicas",
                  lq_url_encode(arena, session->connection.vhost),
                  lq_url_encode(arena, queue));
    const char *const body =
        lq_json_print(json_pack("{s:s}", "node", node), JSON_COMPACT, arena);
    struct lq_response response;
    enum lq_status status = lq_management_delete_part(
        session->management, lq_format(arena, "%s/delete", path), body,
        &response);

    if (status != LQ_OK || response.status >= HTTP_REDIRECTION) {
        return status; /* the refusal that follows says what to do */
    }
    status = lq_management_post(
        session->management, lq_format(arena, "%s/add", path), body, &response);
    if (status == LQ_OK) {
        status = lq_management_accept(session->management, &response);
    }
    if (status != LQ_OK) {
        lq_session_refuse(session,
                          "queue '%s' has no member on node '%s': add "
                          "one with 'rabbitmq-queues add_member'",
                          queue, node);
    }
    return status;
}

/* Reads until the cluster is as the check needs it, or the time is over. */
static enum lq_status await_members(struct lq_session *session,
                                    const struct lq_members_check *check,
                                    struct lq_cluster *out)
{
    struct lq_poll poll =
        lq_poll_of(session, check->wait_millis, LQ_SLOW_POLL_MILLIS);
    struct lq_arena *const arena = session->diags->arena;
    const char *minority = NULL; /* what the last reading showed of one */
    const char *queue = NULL;
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        status = read_cluster(session, check, poll.rounds == 1, out);
        if (status == LQ_OK) {
            minority = out->partition.state == LQ_CLUSTER_MINORITY
                           ? lq_partition_text(&out->partition, arena)
                           : NULL;
            /* Mnesia does not heal by waiting */
            poll.is_done = meets(&out->partition, check->need)
                               ? count_degraded(out, check, &queue) == 0
                               : out->partition.split;
        }
    }
    /* with pause_minority, such a node stops during the wait */
    if (status == LQ_LOST && minority) {
        lq_session_refuse(session, "just before, %s", minority);
    }
    return status;
}

enum lq_status lq_members_require(struct lq_session *session,
                                  const struct lq_members_check *check)
{
    struct lq_scratch_arena scratch; /* a run makes many checks */
    struct lq_cluster cluster = {.nodes = 0};

    if (check->count == 0 && check->need == LQ_NEED_MEMBERS) {
        return LQ_OK;
    }
    lq_scratch_enter(&scratch, session);
    enum lq_status status = await_members(session, check, &cluster);
    if (status == LQ_OK && check->repairs && check->count > 0) {
        const struct lq_members first =
            lq_cluster_members(&cluster, check->queues[0]);

        if (first.broken && !lq_is_partitioned(&cluster.partition)) {
            status = replace_member(session, check->queues[0], first.offline);
            status = status == LQ_OK ? await_members(session, check, &cluster)
                                     : status;
        }
    }
    if (status == LQ_OK) {
        status = lq_members_judge(session, &cluster, check);
    }
    return lq_scratch_leave(&scratch, status);
}

enum lq_status lq_members_require_majority(struct lq_session *session,
                                           enum lq_cluster_state *state)
{
    static const struct lq_cluster_query query = {.partition = true};
    struct lq_cluster cluster = {0};
    struct lq_arena scratch;
    struct lq_diags unheard;
    enum lq_status status = LQ_OK;

    lq_arena_init(&scratch);
    lq_diags_init(&unheard, &scratch);
    if (session->surveyed) {
        lq_management_tell(session->management, &unheard);
        status =
            lq_cluster_read(session->management, &query, &unheard, &cluster);
        lq_management_tell(session->management, session->diags);
    }
    if (state) {
        *state = cluster.partition.state;
    }
    if (status != LQ_NOMEM) {
        status = meets(&cluster.partition, LQ_NEED_MAJORITY)
                     ? LQ_OK
                     : refuse_partition(session, &cluster.partition,
                                        LQ_NEED_MAJORITY);
    }
    lq_arena_free(&scratch);
    return status;
}
