#include "broker/read/cluster.h"

#include "broker/http/codes.h"
#include "broker/url.h"
#include "core/base/bytes.h"
#include "core/base/clock.h"
#include "core/base/text.h"

#include <string.h>

/* A node waits seven seconds for each peer that it cannot reach. */
#define WARNING_MILLIS 45000
#define STALLED_MILLIS 10000 /* a failure after so long is a sign of that */
/*
 * So long, a run of many virtual hosts does not ask again whether all nodes
 * run. It is less than a node takes to give up a peer.
 */
#define WHOLE_MILLIS 5000

/* An answer that takes longer after an early request is asked for again. */
#define EARLY_MILLIS 2000

#define NODES_PATH "nodes?disable_stats=true&columns=name,running,being_drained"
#define MEMBERS_QUERY                                                          \
    "disable_stats=true&columns=name,type,node,members,online,slave_nodes"
/* Only the statistics remember a mirror whose node is down. */
#define MIRRORS_QUERY                                                          \
    "columns=name,slave_nodes,recoverable_slaves,effective_policy_definition"

struct cluster_reader {
    struct lq_management *management;
    const struct lq_cluster_query *query;
    struct lq_diags *diags;
    struct lq_cluster *cluster;
    struct lq_map down;    /* a set of node names */
    struct lq_map mirrors; /* by queue: the JSON list of those that run now */
    bool has_classic;
    bool has_sent; /* requests early, whose answers come first */
};

/* Takes what the API says about one queue. */
typedef void queue_fn(struct cluster_reader *reader, const json_t *queue,
                      struct lq_members *members);

/* The path of a queue; with NULL, of all queues of the virtual host. */
static const char *queue_path(const char *vhost, const char *queue,
                              const char *parameters, struct lq_arena *arena)
{
    return lq_format(arena, "queues/%s%s%s?%s", lq_url_encode(arena, vhost),
                     queue ? "/" : "", queue ? lq_url_encode(arena, queue) : "",
                     parameters);
}

static const char *raft_path(const char *vhost, const char *queue,
                             struct lq_arena *arena)
{
    return lq_format(arena, "queues/quorum/%s/%s/status",
                     lq_url_encode(arena, vhost), lq_url_encode(arena, queue));
}

void lq_cluster_send(struct lq_management *management, const char *vhost,
                     const char *queue, bool is_classic, struct lq_arena *arena)
{
    const char *const paths[] = {
        NODES_PATH, queue_path(vhost, queue, MEMBERS_QUERY, arena),
        is_classic ? queue_path(vhost, queue, MIRRORS_QUERY, arena)
                   : raft_path(vhost, queue, arena)};

    lq_management_send(management, paths, LQ_COUNT_OF(paths), EARLY_MILLIS);
}

/* Takes the answer to an early request, or else asks now. */
static enum lq_status ask(const struct cluster_reader *reader, const char *path,
                          struct lq_response *out)
{
    return reader->has_sent &&
                   lq_management_receive(reader->management, path, out)
               ? LQ_OK
               : lq_management_get(reader->management, path, out);
}

static enum lq_status read_nodes(struct cluster_reader *reader)
{
    struct lq_cluster *const cluster = reader->cluster;
    struct lq_response response;
    json_t *list = NULL;
    enum lq_status status = ask(reader, NODES_PATH, &response);

    if (status == LQ_OK && response.status >= HTTP_SERVER_ERROR) {
        return lq_management_expect(reader->management, &response);
    }
    if (status == LQ_OK && response.status == HTTP_OK) {
        status = lq_response_json(&response, reader->diags, &list);
    }
    cluster->nodes = json_array_size(list);
    for (size_t i = 0; i < cluster->nodes; ++i) {
        const json_t *const node = json_array_get(list, i);
        const char *const name = lq_json_get_text(node, "name", "");
        const bool stopped = json_is_false(json_object_get(node, "running"));

        cluster->only =
            cluster->nodes == 1 ? lq_shown(reader->diags->arena, name) : NULL;
        if (stopped || json_is_true(json_object_get(node, "being_drained"))) {
            cluster->down = lq_shown(reader->diags->arena, name);
            cluster->drained = stopped ? cluster->drained : cluster->down;
            lq_map_keep(&reader->down, name, reader);
        } else {
            const char *const shown = lq_shown(reader->diags->arena, name);

            lq_array_add(&cluster->names, &shown, reader->diags->arena);
            ++cluster->running;
        }
    }
    if (status != LQ_OK || !(reader->query->partition || cluster->down)) {
        return status;
    }
    return lq_partition_read(
        reader->management,
        &(struct lq_partition_query){list, reader->query->vhost}, reader->diags,
        &cluster->partition);
}

/* The first of `nodes` that is down or not in `online`, or NULL. */
static const char *first_offline(const struct cluster_reader *reader,
                                 const json_t *nodes, const json_t *online)
{
    for (size_t i = 0; i < json_array_size(nodes); ++i) {
        const char *const name = json_string_value(json_array_get(nodes, i));

        if (name &&
            (lq_map_get(&reader->down, name) || !lq_has_word(online, name))) {
            return lq_shown(reader->diags->arena, name);
        }
    }
    return NULL;
}

static void take_members(struct cluster_reader *reader, const json_t *queue,
                         struct lq_members *members)
{
    const json_t *const nodes = json_object_get(queue, "members");
    json_t *const mirrors = json_object_get(queue, "slave_nodes");
    const char *const home = lq_json_get_text(queue, "node", NULL);

    members->home = home ? lq_shown(reader->diags->arena, home) : NULL;
    reader->has_classic |= lq_json_text_is(queue, "type", "classic");
    if (json_array_size(nodes) > 0) {
        members->quorum = json_array_size(nodes) > 1;
        members->count = json_array_size(nodes);
        members->offline =
            first_offline(reader, nodes, json_object_get(queue, "online"));
        members->stopped = members->offline && reader->cluster->nodes > 0 &&
                           !reader->cluster->down;
    } else if (json_is_array(mirrors)) {
        members->count = json_array_size(mirrors) + 1;
        lq_map_keep(&reader->mirrors, lq_json_get_text(queue, "name", ""),
                    mirrors);
        /* until the statistics tell whether that node had a mirror */
        members->offline = reader->cluster->down;
    }
}

/*
 * A node that is down and on which a queue's policy wants a mirror, or NULL.
 * The broker does not list the node of a former leader among the mirrors.
 */
static const char *find_wanted_node(const struct cluster_reader *reader,
                                    const json_t *queue)
{
    const json_t *const policy =
        json_object_get(queue, "effective_policy_definition");
    const json_t *const parameter = json_object_get(policy, "ha-params");
    const char *const mode = lq_json_get_text(policy, "ha-mode", "");
    uint64_t copies = 0;

    if (lq_str_equal(mode, "nodes")) {
        return first_offline(reader, parameter, parameter);
    }
    return lq_str_equal(mode, "all") || (lq_json_as_count(parameter, &copies) &&
                                         copies > reader->cluster->running)
               ? reader->cluster->down
               : NULL;
}

static void take_mirrors(struct cluster_reader *reader, const json_t *queue,
                         struct lq_members *members)
{
    const json_t *const all = json_object_get(queue, "recoverable_slaves");
    const json_t *online =
        reader->cluster->nodes > 0
            ? all
            : lq_map_get(&reader->mirrors, lq_json_get_text(queue, "name", ""));

    if (!online) { /* before RabbitMQ 3.13 only the statistics tell, late */
        online = json_object_get(queue, "slave_nodes");
    }
    if (json_is_array(all)) {
        const char *const mirror = first_offline(reader, all, online);

        members->offline = mirror ? mirror : find_wanted_node(reader, queue);
    }
    if (json_array_size(all) >= members->count) {
        members->count = json_array_size(all) + 1;
    }
}

static void visit_queue(struct cluster_reader *reader, const json_t *queue,
                        queue_fn *take)
{
    const char *const name = lq_json_get_text(queue, "name", "");
    struct lq_members *members = lq_map_get(&reader->cluster->queues, name);

    if (!members) {
        members = lq_alloc(reader->diags->arena, sizeof(*members));
    }
    if (members) {
        lq_map_keep(&reader->cluster->queues, name, members);
        take(reader, queue, members);
        /* a queue's only member can fail on a node that runs */
        if (members->offline && members->count > 1) {
            reader->cluster->offline = members->offline;
        }
    }
}

/* `*out` stays NULL if the queue is missing, or an `optional` request is. */
static enum lq_status get(const struct cluster_reader *reader, const char *path,
                          bool optional, json_t **out)
{
    struct lq_response response;
    enum lq_status status = ask(reader, path, &response);

    if (status != LQ_OK || response.status == HTTP_NOT_FOUND) {
        return status;
    }
    /* a path that the API lacks gets a 400, 404 or 406 */
    if (optional && response.status >= HTTP_BAD_REQUEST &&
        response.status <= HTTP_NOT_ACCEPTABLE) {
        return LQ_OK;
    }
    status = lq_management_expect(reader->management, &response);
    return status == LQ_OK ? lq_response_json(&response, reader->diags, out)
                           : status;
}

static enum lq_status read_queues(struct cluster_reader *reader,
                                  const char *parameters, queue_fn *take)
{
    struct lq_arena *const arena = reader->diags->arena;
    const char *const queue =
        reader->query->count == 1 ? reader->query->queues[0] : NULL;
    json_t *found = NULL;
    const enum lq_status status =
        get(reader, queue_path(reader->query->vhost, queue, parameters, arena),
            false, &found);

    if (json_is_object(found)) {
        visit_queue(reader, found, take);
    }
    for (size_t i = 0; i < json_array_size(found); ++i) {
        visit_queue(reader, json_array_get(found, i), take);
    }
    return status;
}

/* Others are "noproc", "timeout", and those of a start or a deletion. */
static bool is_running(const char *raft_state)
{
    static const char *const states[] = {
        "leader",          "follower",         "pre_vote", "candidate",
        "await_condition", "receive_snapshot", NULL};

    return lq_bytes_among(lq_bytes_of(raft_state), states);
}

/* A member that has applied more than the leader's log holds, or NULL. */
static const json_t *find_ahead(const json_t *states, const json_t *later)
{
    uint64_t last = UINT64_MAX;

    for (size_t i = 0; i < json_array_size(later); ++i) {
        const json_t *const member = json_array_get(later, i);
        uint64_t index = 0;

        if (lq_json_text_is(member, "Raft State", "leader") &&
            lq_json_as_count(json_object_get(member, "Last Log Index"),
                             &index)) {
            last = index;
        }
    }
    for (size_t i = 0; i < json_array_size(states); ++i) {
        const json_t *const member = json_array_get(states, i);
        uint64_t applied = 0;

        if (lq_json_as_count(json_object_get(member, "Last Applied"),
                             &applied) &&
            applied > last) {
            return member;
        }
    }
    return NULL;
}

/*
 * A member of a deleted queue follows a new one of that name, but applies none
 * of its log. `later` is a second reading, or NULL.
 */
static void take_states(const struct cluster_reader *reader,
                        const json_t *states, const json_t *later,
                        struct lq_members *members)
{
    const json_t *const stale = find_ahead(states, later);

    for (size_t i = 0; i < json_array_size(states); ++i) {
        const json_t *const member = json_array_get(states, i);
        const char *const state = lq_json_get_text(member, "Raft State", "");

        if (member == stale || !is_running(state)) {
            members->offline =
                lq_shown(reader->diags->arena,
                         lq_json_get_text(member, "Node Name", ""));
            members->broken = member == stale || lq_str_equal(state, "noproc");
        }
    }
}

/* The members of a quorum queue if all seem online so far; otherwise NULL. */
static struct lq_members *members_to_ask(const struct cluster_reader *reader,
                                         const char *queue)
{
    struct lq_members *const members =
        lq_map_get(&reader->cluster->queues, queue);

    return members && members->quorum && !members->offline ? members : NULL;
}

/*
 * From RabbitMQ 3.13 on, `online` has every member whose node runs. Earlier
 * versions lack this request, but list only members that run themselves.
 */
static enum lq_status read_raft_states(struct cluster_reader *reader,
                                       const char *queue)
{
    struct lq_members *const members = members_to_ask(reader, queue);
    json_t *states = NULL;
    json_t *later = NULL;

    if (!members) {
        return LQ_OK;
    }
    const char *const path =
        raft_path(reader->query->vhost, queue, reader->diags->arena);
    enum lq_status status = get(reader, path, true, &states);
    /* members are asked in turn, and a busy queue moves on meanwhile */
    if (status == LQ_OK && find_ahead(states, states)) {
        status = get(reader, path, true, &later);
    }
    take_states(reader, states, later, members);
    return status;
}

/*
 * Sends the requests of read_raft_states() for the query's queues from `first`
 * on, as many as can go together. Returns the index of the first queue left.
 */
static size_t send_raft_requests(struct cluster_reader *reader, size_t first)
{
    const struct lq_cluster_query *const query = reader->query;
    const char *paths[LQ_EARLY_REQUESTS] = {NULL};
    size_t count = 0;
    size_t at = first;

    for (; at < query->count && count < LQ_EARLY_REQUESTS; ++at) {
        if (members_to_ask(reader, query->queues[at])) {
            paths[count++] = raft_path(query->vhost, query->queues[at],
                                       reader->diags->arena);
        }
    }
    if (count > 1) {
        lq_management_send(reader->management, paths, count, EARLY_MILLIS);
        reader->has_sent = true;
    }
    return at;
}

static bool needs_queues(const struct lq_cluster_query *query,
                         const struct lq_cluster *cluster)
{
    const bool all_run = cluster->nodes > 0 && !cluster->down;

    return query->vhost && cluster->nodes != 1 &&
           cluster->partition.state != LQ_CLUSTER_SINGLE &&
           !(query->partition &&
             cluster->partition.state == LQ_CLUSTER_MINORITY) &&
           (query->count > 0 || !all_run);
}

enum lq_status lq_cluster_read(struct lq_management *management,
                               const struct lq_cluster_query *query,
                               struct lq_diags *diags, struct lq_cluster *out)
{
    struct cluster_reader reader = {.management = management,
                                    .query = query,
                                    .diags = diags,
                                    .cluster = out,
                                    .down.arena = diags->arena,
                                    .mirrors.arena = diags->arena,
                                    .has_sent = query->is_sent};

    *out = (struct lq_cluster){.names.item_size = sizeof(const char *),
                               .queues.arena = diags->arena};
    enum lq_status status = read_nodes(&reader);
    if (status == LQ_OK && needs_queues(query, out)) {
        status = read_queues(&reader, MEMBERS_QUERY, take_members);
    }
    if (status == LQ_OK && reader.has_classic &&
        (out->down || query->count > 0)) {
        status = read_queues(&reader, MIRRORS_QUERY, take_mirrors);
    }
    for (size_t i = 0, unsent = 0; i < query->count && status == LQ_OK; ++i) {
        if (i == unsent) {
            unsent = send_raft_requests(&reader, i);
        }
        status = read_raft_states(&reader, query->queues[i]);
    }
    return lq_arena_status(diags->arena,
                           status == LQ_INVALID ? LQ_REFUSED : status);
}

struct lq_members lq_cluster_members(const struct lq_cluster *cluster,
                                     const char *queue)
{
    const struct lq_members *const found = lq_map_get(&cluster->queues, queue);

    return found ? *found : (struct lq_members){.count = 0};
}

/* The broker prefers nodes that run. */
const char *lq_cluster_lacks(const struct lq_cluster *cluster)
{
    if (cluster->nodes == 0) {
        return cluster->offline;
    }
    return cluster->running < LQ_DEFAULT_MEMBERS ? cluster->down : NULL;
}

const char *lq_node_advice(const struct lq_cluster *cluster, const char *node)
{
    if (lq_is_partitioned(&cluster->partition)) {
        return lq_partition_advice(&cluster->partition, cluster->queues.arena);
    }
    if (cluster->nodes == 0) {
        return "bring that node back first: it is stopped, cut off or in "
               "maintenance mode";
    }
    return cluster->drained && lq_str_equal(cluster->drained, node)
               ? "end that node's maintenance mode first, with "
                 "'rabbitmq-upgrade revive'"
               : "bring that node back first: it is stopped or cut off";
}

const char *lq_offline_text(const struct lq_cluster *cluster, const char *queue,
                            size_t count, struct lq_arena *arena)
{
    return lq_format(
        arena, "queue '%s' %s an offline member, on node '%s'",
        lq_shown(arena, queue),
        count > 1 ? lq_format(arena, "and %zu more have", count - 1) : "has",
        lq_cluster_members(cluster, queue).offline);
}

static void warn(const struct lq_cluster *cluster,
                 const struct lq_topology *plan, struct lq_diags *diags)
{
    const char *first = NULL;
    size_t count = 0;

    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (lq_cluster_members(cluster, plan->queues[i].name).offline &&
            count++ == 0) {
            first = plan->queues[i].name;
        }
    }
    if (cluster->partition.split) {
        lq_warning(diags, NULL, "%s: %s",
                   lq_partition_text(&cluster->partition, diags->arena),
                   lq_partition_advice(&cluster->partition, diags->arena));
    } else if (first) {
        lq_warning(diags, NULL,
                   "%s; replacing or deleting a queue needs it back",
                   lq_offline_text(cluster, first, count, diags->arena));
    } else if (lq_cluster_lacks(cluster)) {
        lq_warning(diags, NULL,
                   "node '%s' is offline; new replicated queues lack a member "
                   "until it is back",
                   lq_cluster_lacks(cluster));
    } else if (cluster->partition.state == LQ_CLUSTER_INCOMPLETE) {
        lq_warning(diags, NULL, "%s",
                   lq_partition_text(&cluster->partition, diags->arena));
    }
}

/*
 * Asks one management URL, for a limited time and without errors: another
 * node's verdict says nothing of this one. `out` stays empty if that URL has
 * just seen all nodes run.
 */
static enum lq_status read_quietly(struct lq_client *client, size_t node,
                                   const char *vhost, struct lq_cluster *out)
{
    const struct lq_cluster_query query = {.vhost = vhost, .partition = true};
    struct lq_management *const management = client->management;
    const uint64_t began = lq_now_millis();
    struct lq_diags ignored;

    *out = (struct lq_cluster){0};
    if (node == client->whole_node && began < client->whole_until) {
        return LQ_OK;
    }
    lq_diags_init(&ignored, client->diags->arena);
    struct lq_diags *const diags = lq_management_tell(management, &ignored);
    lq_management_confine(management, node, began + WARNING_MILLIS);
    const enum lq_status status =
        lq_cluster_read(management, &query, &ignored, out);
    lq_management_release(management);
    lq_management_tell(management, diags);
    /* the client outlives scratch memory */
    if (ignored.arena == diags->lasting) {
        client->nodes = out->names;
    }
    if (status == LQ_OK && out->nodes > 0 && !out->down) {
        client->whole_node = node;
        client->whole_until = began + WHOLE_MILLIS;
    }
    lq_arena_note(ignored.arena, status);
    return status;
}

void lq_cluster_skip_minority(struct lq_client *client)
{
    struct lq_api_nodes *const nodes = client->api.nodes;
    struct lq_diags *const diags = client->diags;
    const size_t first = nodes ? nodes->current : 0;

    for (size_t i = 0; nodes && i + 1 < nodes->count; ++i) {
        const size_t node = (first + i) % nodes->count;
        struct lq_cluster cluster;
        /* a node that is down gets its warning from the caller's request */
        const enum lq_status status =
            read_quietly(client, node, NULL, &cluster);

        if (cluster.partition.state == LQ_CLUSTER_MINORITY) {
            lq_warning(diags, NULL, "%s; using the next management URL",
                       lq_partition_text(&cluster.partition, diags->arena));
            nodes->current = (node + 1) % nodes->count;
        } else if (status != LQ_LOST) {
            return;
        }
    }
}

enum lq_status lq_cluster_check(struct lq_client *client,
                                const struct lq_topology *plan,
                                const char *vhost)
{
    const struct lq_api_nodes *const nodes = client->api.nodes;
    struct lq_diags *const diags = client->diags;
    const uint64_t began = lq_now_millis();
    struct lq_cluster cluster;
    const enum lq_status status =
        read_quietly(client, nodes ? nodes->current : 0, vhost, &cluster);

    if (status != LQ_NOMEM && cluster.partition.state == LQ_CLUSTER_MINORITY) {
        lq_error(diags, NULL,
                 "%s, and what it holds may be outdated: use a node of "
                 "the majority, or %s",
                 lq_partition_text(&cluster.partition, diags->arena),
                 lq_partition_advice(&cluster.partition, diags->arena));
        return LQ_REFUSED;
    }
    if (status == LQ_OK) {
        warn(&cluster, plan, diags);
    } else if (status == LQ_LOST && lq_now_millis() - began >= STALLED_MILLIS) {
        lq_warning(diags, NULL,
                   "the management API does not say in time which nodes run; "
                   "its node may be cut off, and what it holds outdated");
    }
    return status == LQ_NOMEM ? LQ_NOMEM : LQ_OK;
}

const char *lq_cluster_incomplete(struct lq_client *client)
{
    const struct lq_api_nodes *const nodes = client->api.nodes;
    struct lq_cluster cluster;

    if (!client->management) {
        return NULL;
    }
    client->whole_until = 0; /* a node may have stopped since */
    const enum lq_status status = read_quietly(
        client, nodes ? nodes->current : 0, client->vhost, &cluster);

    if (cluster.partition.state == LQ_CLUSTER_INCOMPLETE ||
        cluster.partition.state == LQ_CLUSTER_MINORITY) {
        return lq_partition_text(&cluster.partition, client->diags->arena);
    }
    return status == LQ_OK ? NULL
                           : "the management API does not say which nodes run";
}
