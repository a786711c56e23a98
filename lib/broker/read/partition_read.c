/* The requests that give evidence about a cluster's nodes. */
#include "broker/read/partition.h"

#include "broker/http/codes.h"
#include "broker/url.h"
#include "core/base/text.h"
#include "core/json/parse.h"

/* Only without statistics is `running` certain to be current. */
#define NODES_PATH "nodes?disable_stats=true&columns=name,running"
/* RabbitMQ 4.2 answers 500 if this asks for one page. */
#define VHOST_PATH "vhosts?disable_stats=true&columns=cluster_state"
/* Deprecated, but nothing else shows a partition without the monitoring tag. */
#define HEALTH_PATH "healthchecks/node"
#define QUORUM_PATH "health/checks/node-is-quorum-critical"
#define SINGLE_REASON "single node cluster"

struct gathering {
    struct lq_management *management;
    struct lq_diags *diags;
    struct lq_partition_evidence evidence;
    enum lq_status status; /* no request follows one that failed */
};

/* The document that the API answers, or a failed health check's; else NULL. */
static const json_t *get(struct gathering *gathering, const char *path)
{
    struct lq_response response = {0};

    if (gathering->status == LQ_OK) {
        gathering->status =
            lq_management_get(gathering->management, path, &response);
    }
    if (gathering->status != LQ_OK ||
        (response.status != HTTP_OK && response.status != HTTP_UNAVAILABLE)) {
        return NULL;
    }
    return lq_response_try(&response, gathering->diags->arena);
}

static void gather_for_others(struct gathering *gathering, const char *vhost)
{
    struct lq_partition_evidence *const evidence = &gathering->evidence;
    struct lq_arena *const arena = gathering->diags->arena;

    if (json_object_size(evidence->reachable) == 1) {
        const json_t *const verdict = get(gathering, QUORUM_PATH);

        evidence->single = lq_json_text_is(verdict, "reason", SINGLE_REASON);
        evidence->clustered =
            !evidence->single && json_object_get(verdict, "status");
    } else if (json_object_size(evidence->reachable) > 1) {
        evidence->health =
            lq_json_get_text(get(gathering, HEALTH_PATH), "reason", NULL);
    }
    if (vhost && evidence->reachable && !evidence->single) {
        evidence->queues =
            get(gathering,
                lq_format(arena,
                          "queues/%s?disable_stats=true&columns=node,members",
                          lq_url_encode(arena, vhost)));
    }
}

enum lq_status lq_partition_read(struct lq_management *management,
                                 const struct lq_partition_query *query,
                                 struct lq_diags *diags,
                                 struct lq_partition *out)
{
    struct gathering gathering = {
        management, diags, {.nodes = query->nodes}, LQ_OK};

    *out = lq_partition_judge(&gathering.evidence, diags->arena);
    if (out->state == LQ_CLUSTER_UNKNOWN || out->far) {
        /* the nodes that run and can be reached, whatever Mnesia thinks */
        gathering.evidence.reachable = json_object_get(
            json_array_get(get(&gathering, VHOST_PATH), 0), "cluster_state");
    }
    if (out->state == LQ_CLUSTER_UNKNOWN) {
        gather_for_others(&gathering, query->vhost);
    } else if (out->far &&
               lq_partition_judge(&gathering.evidence, diags->arena).split) {
        /* a node that has started between the two requests is not split off */
        const json_t *const nodes = get(&gathering, NODES_PATH);

        gathering.evidence.nodes = nodes ? nodes : query->nodes;
    }
    *out = lq_partition_judge(&gathering.evidence, diags->arena);
    return lq_arena_status(diags->arena, gathering.status);
}
