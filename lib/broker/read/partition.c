#include "broker/read/partition.h"

#include "core/base/map.h"
#include "core/base/text.h"

#include <string.h>

#define PARTITION_REASON "cluster partition in effect: "

/* The nodes, by their relation to the one that answers. Each has a node once.
 */
struct sides {
    struct lq_arena *arena;
    struct lq_map known;
    struct lq_array near;        /* const char *: share its metadata */
    struct lq_array split;       /* run and are reachable, but do not */
    struct lq_array unreachable; /* stopped or cut off */
};

/* The first side that a node is added to counts. */
static void add_node(struct sides *sides, struct lq_array *side,
                     const char *node)
{
    if (node && *node && !lq_map_get(&sides->known, node)) {
        lq_array_add(side, &node, sides->arena);
        lq_map_keep(&sides->known, node, side);
    }
}

static bool is_reachable(const json_t *reachable, const char *node)
{
    return !lq_str_equal(lq_json_get_text(reachable, node, "nodedown"),
                         "nodedown");
}

/* With Mnesia, `running` means that the node shares the metadata. */
static void add_listed(struct sides *sides,
                       const struct lq_partition_evidence *evidence)
{
    for (size_t i = 0; i < json_array_size(evidence->nodes); ++i) {
        const json_t *const node = json_array_get(evidence->nodes, i);
        const char *const name = lq_json_get_text(node, "name", "");
        struct lq_array *const apart = is_reachable(evidence->reachable, name)
                                           ? &sides->split
                                           : &sides->unreachable;

        add_node(sides,
                 json_is_false(json_object_get(node, "running")) ? apart
                                                                 : &sides->near,
                 name);
    }
}

/* The reason ends in an Erlang list of atoms: [a@b,'c@d.e']. */
static void add_reported(struct sides *sides,
                         const struct lq_partition_evidence *evidence)
{
    static const char separators[] = "[]', \r\n";
    const char *at =
        evidence->health ? strstr(evidence->health, PARTITION_REASON) : NULL;

    for (at = at ? at + strlen(PARTITION_REASON) : ""; *at;) {
        const size_t length = strcspn(at, separators);
        const char *const name = lq_strndup(sides->arena, at, length);

        add_node(sides,
                 is_reachable(evidence->reachable, name) ? &sides->split
                                                         : &sides->unreachable,
                 name);
        at += length + strspn(at + length, separators);
    }
}

static void add_reachable(struct sides *sides, json_t *reachable)
{
    const char *name = NULL;
    const json_t *state = NULL;

    json_object_foreach(reachable, name, state)
    {
        add_node(sides,
                 is_reachable(reachable, name) ? &sides->near
                                               : &sides->unreachable,
                 name);
    }
}

/* A node that has a queue or a member belongs to the cluster. */
static void add_queue_nodes(struct sides *sides, const json_t *queues)
{
    for (size_t i = 0; i < json_array_size(queues); ++i) {
        const json_t *const queue = json_array_get(queues, i);
        const json_t *const members = json_object_get(queue, "members");
        const char *const home = lq_json_get_text(queue, "node", "");

        /* a queue without a leader has a word in place of its node */
        add_node(sides, &sides->unreachable, strchr(home, '@') ? home : NULL);
        for (size_t k = 0; k < json_array_size(members); ++k) {
            add_node(sides, &sides->unreachable,
                     json_string_value(json_array_get(members, k)));
        }
    }
}

/* "node 'a'", "nodes 'a', 'b' and 'c'"; NULL for none. */
static const char *side_text(const struct lq_array *side,
                             struct lq_arena *arena)
{
    const char *text = side->count > 1 ? "nodes" : "node";

    for (size_t i = 0; i < side->count; ++i) {
        const char *const joint = i + 1 < side->count ? "," : " and";

        text = lq_format(arena, "%s%s '%s'", text, i > 0 ? joint : "",
                         lq_shown(arena, lq_array_pointer(side, i)));
    }
    return side->count > 0 ? text : NULL;
}

static enum lq_cluster_state
state_of(const struct sides *sides,
         const struct lq_partition_evidence *evidence)
{
    const size_t near = sides->near.count;
    const size_t far = sides->split.count + sides->unreachable.count;

    if (near == 0) {
        return LQ_CLUSTER_UNKNOWN;
    }
    if (json_array_size(evidence->nodes) > 0 && far == 0) {
        return near == 1 ? LQ_CLUSTER_SINGLE : LQ_CLUSTER_WHOLE;
    }
    if (evidence->single) {
        return LQ_CLUSTER_SINGLE;
    }
    /* a node that is alone in a cluster of unknown size is taken for one */
    if (near < far || (near == 1 && evidence->clustered)) {
        return LQ_CLUSTER_MINORITY;
    }
    return far > 0 ? LQ_CLUSTER_INCOMPLETE : LQ_CLUSTER_UNKNOWN;
}

struct lq_partition
lq_partition_judge(const struct lq_partition_evidence *evidence,
                   struct lq_arena *arena)
{
    const struct lq_array names = {.item_size = sizeof(const char *)};
    struct sides sides = {arena, {.arena = arena}, names, names, names};

    if (json_array_size(evidence->nodes) > 0) {
        add_listed(&sides, evidence);
    } else {
        add_reported(&sides, evidence);
        add_reachable(&sides, evidence->reachable);
        add_queue_nodes(&sides, evidence->queues);
    }
    return (struct lq_partition){
        .state = state_of(&sides, evidence),
        .near = side_text(&sides.near, arena),
        .far = side_text(
            sides.split.count > 0 ? &sides.split : &sides.unreachable, arena),
        .split = sides.split.count > 0};
}

bool lq_is_partitioned(const struct lq_partition *partition)
{
    return partition->split || partition->state == LQ_CLUSTER_MINORITY;
}

const char *lq_partition_text(const struct lq_partition *partition,
                              struct lq_arena *arena)
{
    const char *const far = partition->far ? partition->far : "the other nodes";

    if (partition->state == LQ_CLUSTER_MINORITY) {
        return lq_format(arena,
                         "the broker answers from a minority of the cluster, "
                         "%s, cut off from %s",
                         partition->near, far);
    }
    return partition->split
               ? lq_format(arena,
                           "the cluster is partitioned, with %s running but "
                           "cut off from %s",
                           far, partition->near)
               : lq_format(arena,
                           "the cluster is not whole, with %s stopped or cut "
                           "off",
                           far);
}

const char *lq_partition_advice(const struct lq_partition *partition,
                                struct lq_arena *arena)
{
    const bool minority = partition->state == LQ_CLUSTER_MINORITY;

    if (partition->split) {
        return lq_format(arena,
                         "end the partition by restarting %s; queues that were "
                         "declared there since it began are then gone",
                         minority ? partition->near : partition->far);
    }
    return minority ? lq_format(arena,
                                "reconnect %s, or bring the others back if "
                                "they are stopped",
                                partition->near)
                    : lq_format(arena,
                                "bring %s back first, or remove a node that is "
                                "gone with 'rabbitmqctl forget_cluster_node'",
                                partition->far);
}
