#include "core/routing/graph.h"

#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/routing/follow.h"
#include "core/routing/keys.h"
#include "core/routing/purpose.h"

#include <stdlib.h>
#include <string.h>

/* A walk with more hops becomes partial. */
#define MOST_HOPS 1024

struct lq_queue_node *lq_graph_node(const struct lq_queue_graph *graph,
                                    const char *queue)
{
    return lq_map_get(&graph->index, queue);
}

bool lq_queue_is(const struct lq_queue_node *node, const char *type)
{
    return node->type && lq_str_equal(node->type, type);
}

/* Definitions that are written by hand may leave "arguments" out. */
static const char *type_of(const struct lq_live *live,
                           const struct lq_live_queue *queue)
{
    const char *const fallback = live->default_queue_type;

    return !queue->type && (!fallback || lq_str_equal(fallback, "classic"))
               ? "classic"
               : queue->type;
}

static void read_settings(struct lq_queue_node *node)
{
    node->exchange = lq_queue_text(node, "x-dead-letter-exchange");
    node->key = lq_queue_text(node, "x-dead-letter-routing-key");
    node->ttl = lq_queue_number(node, "x-message-ttl");
}

/* `known` is the queue's node under other policies, or NULL. */
static void add_node(struct lq_queue_graph *graph,
                     const struct lq_live_queue *queue,
                     const struct lq_queue_node *known)
{
    struct lq_queue_node *const node = &graph->nodes[graph->count++];

    node->queue = queue;
    node->type = type_of(graph->live, queue);
    node->hints = known ? known->hints : lq_name_hints(queue->name);
    node->ttl = -1;
    node->bindings =
        known ? known->bindings : lq_live_bindings_to(graph->live, queue->name);
    node->facts.arguments = &queue->arguments;
    lq_map_keep(&graph->index, queue->name, node);
    if (lq_queue_is(node, "stream")) {
        return; /* a stream never dead-letters */
    }
    node->facts = lq_facts_of_live(queue, &graph->policies);
    read_settings(node);
}

struct lq_queue_node lq_node_under(const struct lq_queue_graph *graph,
                                   const struct lq_queue_node *node,
                                   bool of_operator,
                                   const struct lq_live_policy *policy)
{
    struct lq_queue_node copy = *node;
    struct lq_in_force *const in_force = &copy.facts.in_force;

    copy.facts.target = lq_target_of_type(node->type);
    *in_force = lq_policies_find(&graph->policies, copy.facts.target,
                                 node->queue->name);
    *(of_operator ? &in_force->operator_policy : &in_force->policy) =
        (struct lq_winner){.policy = policy};
    read_settings(&copy);
    return copy;
}

static int compare_queues(const void *left, const void *right)
{
    const struct lq_live_queue *const *const a = left;
    const struct lq_live_queue *const *const b = right;

    return strcmp((*a)->name, (*b)->name);
}

static enum lq_status add_nodes(struct lq_queue_graph *graph,
                                const struct lq_queue_graph *known)
{
    const size_t count = graph->live->queues.count;

    graph->nodes = lq_alloc_array(graph->arena, count, sizeof(*graph->nodes));
    graph->most_hops = lq_min_size(4 * count + 1, MOST_HOPS);
    graph->hops =
        lq_alloc_array(graph->arena, graph->most_hops, sizeof(*graph->hops));
    if (!graph->nodes || lq_map_reserve(&graph->index, count) != LQ_OK) {
        return LQ_NOMEM;
    }
    if (known) {
        for (size_t i = 0; i < count; ++i) {
            add_node(graph, known->nodes[i].queue, &known->nodes[i]);
        }
        return lq_arena_status(graph->arena, LQ_OK);
    }
    const struct lq_live_queue **const sorted = lq_clone(
        graph->arena, graph->live->queues.items, count * sizeof(void *));

    if (!sorted) {
        return LQ_NOMEM;
    }
    qsort(sorted, count, sizeof(void *), compare_queues);
    for (size_t i = 0; i < count; ++i) {
        add_node(graph, sorted[i], NULL);
    }
    return lq_arena_status(graph->arena, LQ_OK);
}

static int compare_keys(const void *left, const void *right)
{
    const struct lq_routing_key *const a = left;
    const struct lq_routing_key *const b = right;

    return a->is_pattern == b->is_pattern ? strcmp(a->text, b->text)
                                          : a->is_pattern - b->is_pattern;
}

/* Puts the edges for one key in front of those that a node has. */
static void add_edges(const struct lq_queue_graph *graph,
                      struct lq_queue_node *node, struct lq_routing_key key)
{
    const struct lq_routing routing =
        lq_router_route(graph->router, node->exchange, key);
    struct lq_queue_edge *const edges =
        lq_alloc_array(graph->arena, routing.count, sizeof(*edges));

    if (routing.routed == LQ_MATCH_NO ||
        (routing.routed == LQ_MATCH_UNKNOWN && node->routed != LQ_MATCH_NO)) {
        node->routed = routing.routed;
        node->worst_key = key;
    }
    for (size_t i = routing.count; edges && i-- > 0;) {
        edges[i] = (struct lq_queue_edge){
            .from = node,
            .to = lq_graph_node(graph, routing.items[i].queue->name),
            .key = key,
            .binding = routing.items[i].binding,
            .certain = routing.items[i].certain,
            .next_out = node->out};
        node->out = &edges[i];
    }
}

/* Replaces the edges from a node. */
static void route_node(const struct lq_queue_graph *graph,
                       struct lq_queue_node *node)
{

    node->out = NULL;
    node->routed = LQ_MATCH_YES;
    if (node->key) {
        add_edges(graph, node, LQ_EXACT_KEY(node->key));
        return;
    }
    struct lq_array list = lq_queue_keys(graph, node);
    const struct lq_routing_key *const keys = list.items;
    lq_array_sort(&list, compare_keys);
    for (size_t i = list.count; i-- > 0;) {
        if (i == 0 || compare_keys(&keys[i - 1], &keys[i]) != 0) {
            add_edges(graph, node, keys[i]);
        }
    }
}

/*
 * Routes the dead letters of every queue, or `again` of the queues that keep
 * the keys of dead letters that the first pass found to arrive there.
 */
static void route_all(const struct lq_queue_graph *graph, bool again)
{
    for (size_t i = 0; i < graph->count; ++i) {
        struct lq_queue_node *const node = &graph->nodes[i];

        if (node->exchange && (!again || (!node->key && node->in))) {
            route_node(graph, node);
        }
    }
    for (size_t i = 0; i < graph->count; ++i) {
        graph->nodes[i].in = NULL;
    }
    for (size_t i = graph->count; i-- > 0;) {
        for (struct lq_queue_edge *edge = graph->nodes[i].out; edge;
             edge = edge->next_out) {
            edge->next_in = edge->to->in;
            edge->to->in = edge;
        }
    }
}

enum lq_status lq_queue_graph_build(const struct lq_live *live,
                                    struct lq_arena *arena,
                                    struct lq_queue_graph *out)
{
    return lq_queue_graph_build_like(live, NULL, arena, out);
}

enum lq_status lq_queue_graph_build_like(const struct lq_live *live,
                                         const struct lq_queue_graph *known,
                                         struct lq_arena *arena,
                                         struct lq_queue_graph *out)
{
    *out = (struct lq_queue_graph){.live = live, .arena = arena};
    lq_map_init(&out->index, arena);
    if (lq_policies_init_like(&out->policies, live,
                              known ? &known->policies
                                    : &(struct lq_policies){0},
                              arena) == LQ_OK) {
        out->router = lq_router_new(live, &out->policies, arena);
    }
    if (!out->router || add_nodes(out, known) != LQ_OK) {
        return LQ_NOMEM;
    }
    lq_graph_add_former_keys(out);
    route_all(out, false);
    lq_graph_mark_waiting(out);
    route_all(out, true);
    lq_graph_mark_dlqs(out);
    return lq_arena_status(arena, LQ_OK);
}
