#include "transfer/members.h"

#include "base/clock.h"
#include "base/text.h"
#include "broker/url.h"
#include "json/dump.h"

#define POLL_MILLIS 500
#define HTTP_REDIRECTION 300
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

/* Reads into `scratch`, since a run makes many readings. */
static enum lq_status read_cluster(struct lq_session *session,
                                   const struct lq_members_check *check,
                                   struct lq_arena *scratch,
                                   struct lq_cluster *out)
{
    const struct lq_cluster_query query = {.vhost = session->connection.vhost,
                                           .queues = check->queues,
                                           .count = check->count,
                                           .partition =
                                               check->need != LQ_NEED_MEMBERS};
    struct lq_diags own;

    lq_diags_init(&own, scratch);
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

struct members_wait {
    const struct lq_members_check *check;
    uint64_t until;       /* of lq_now_millis() */
    const char *minority; /* what the last reading showed of one, or NULL */
    bool may_repair;
    bool over;
};

/* Acts on one reading. */
static enum lq_status advance(struct lq_session *session,
                              const struct lq_cluster *cluster,
                              struct members_wait *wait)
{
    const struct lq_members_check *const check = wait->check;
    const struct lq_members first =
        lq_cluster_members(cluster, check->count > 0 ? check->queues[0] : "");
    const char *queue = NULL;
    const bool met = meets(&cluster->partition, check->need);

    wait->minority =
        cluster->partition.state == LQ_CLUSTER_MINORITY
            ? lq_partition_text(&cluster->partition, session->diags->arena)
            : NULL;
    /* Mnesia does not heal by waiting */
    if ((!met || count_degraded(cluster, check, &queue) > 0) &&
        (met || !cluster->partition.split) && lq_now_millis() < wait->until) {
        return lq_session_sleep(session, POLL_MILLIS);
    }
    if (wait->may_repair && first.broken &&
        !lq_is_partitioned(&cluster->partition)) {
        const enum lq_status status =
            replace_member(session, check->queues[0], first.offline);

        wait->may_repair = false;
        wait->until = lq_now_millis() + check->wait_millis;
        return status;
    }
    wait->over = true;
    return lq_members_judge(session, cluster, check);
}

enum lq_status lq_members_require(struct lq_session *session,
                                  const struct lq_members_check *check)
{
    struct members_wait wait = {.check = check,
                                .until = lq_now_millis() + check->wait_millis,
                                .may_repair = check->repairs,
                                .over = check->count == 0 &&
                                        check->need == LQ_NEED_MEMBERS};
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && !wait.over) {
        struct lq_cluster cluster;
        struct lq_arena scratch;

        lq_arena_init(&scratch);
        status = read_cluster(session, check, &scratch, &cluster);
        if (status == LQ_OK) {
            status = advance(session, &cluster, &wait);
        }
        lq_arena_free(&scratch);
    }
    /* with pause_minority, such a node stops during the wait */
    if (status == LQ_LOST && wait.minority) {
        lq_session_refuse(session, "just before, %s", wait.minority);
    }
    return status;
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
