/* Judges each state of a scene's order by the two rules of write_order.h. */
#ifndef APPLY_JUDGE_H
#define APPLY_JUDGE_H

#include "change/loss/route.h"

#include "scene.h"

struct judged_state {
    const struct scene *scene;
    struct lq_queue_graph first;
    struct lq_queue_graph last;
    struct lq_queue_graph now;
    struct lq_map filled; /* a set: the queues that can have messages by now */
};

/* Whether messages could enter a queue before the run. */
static inline bool was_in_use(const struct judged_state *state,
                              const char *name)
{
    const struct lq_queue_node *const was = lq_graph_node(&state->first, name);
    const struct lq_queue_use *const use =
        lq_map_get(&state->scene->uses, name);

    return was && (was->bindings || was->in || use->has_messages ||
                   use->has_consumers);
}

/*
 * Clients publish to every exchange. Only as a last resort does an order rely
 * on none finding a new exchange before the next write.
 */
static inline void find_filled(struct judged_state *state, size_t turn)
{
    const struct scene *const scene = state->scene;

    for (size_t i = 0; i < scene->count; ++i) {
        const struct scene_line *const at = &scene->lines[i];

        if (at->queue && was_in_use(state, at->queue->name)) {
            lq_map_keep(&state->filled, at->queue->name, at);
        }
        if (!at->exchange || at->turn + scene->order.needs_uses > turn) {
            continue;
        }
        const struct lq_routing routing = lq_router_route_fully(
            state->now.router, at->exchange->name, LQ_ANY_KEY);

        for (size_t k = 0; k < routing.count; ++k) {
            lq_map_keep(&state->filled, routing.items[k].queue->name, at);
        }
    }
    for (size_t i = 0; i < state->now.count * state->now.count; ++i) {
        const struct lq_queue_node *const node =
            &state->now.nodes[i % state->now.count];

        for (const struct lq_queue_edge *at = node->out;
             at && lq_map_get(&state->filled, node->queue->name);
             at = at->next_out) {
            lq_map_keep(&state->filled, at->to->queue->name, at);
        }
    }
}

/* Whether a queue, which may be NULL, drops a dead letter with that key. */
static inline bool drops(const struct lq_queue_graph *graph,
                         const struct lq_queue_node *node,
                         struct lq_routing_key key, bool by_expiry)
{
    if (!node || (by_expiry && node->ttl < 0)) {
        return false;
    }
    return !node->exchange ||
           lq_router_route_fully(graph->router, node->exchange,
                                 node->key ? LQ_EXACT_KEY(node->key) : key)
                   .routed != LQ_MATCH_YES;
}

/* What is wrong with a queue that can have messages, or NULL. */
static inline const char *queue_fault(const struct judged_state *state,
                                      const struct lq_queue_node *node)
{
    const char *const name = node->queue->name;
    const struct lq_queue_node *const was = lq_graph_node(&state->first, name);
    const struct lq_queue_node *const will = lq_graph_node(&state->last, name);
    const struct lq_array keys = lq_queue_keys(&state->now, node);

    if (node->ttl < 0 && will->ttl >= 0 && !was_in_use(state, name)) {
        return "gets messages before its TTL";
    }
    for (size_t i = 0; i < 2 * keys.count; ++i) {
        const struct lq_routing_key *const key = lq_array_at(&keys, i / 2);
        const bool by_expiry = i % 2 == 1;
        struct lq_route_change route = {&state->last, will, &state->now,
                                        .will = node};

        if (drops(&state->now, node, *key, by_expiry) &&
            !drops(&state->first, was, *key, by_expiry) &&
            !drops(&state->last, will, *key, by_expiry) &&
            (by_expiry || lq_route_worsens(&route, key, 1, false))) {
            return by_expiry ? "drops expired messages"
                             : "drops rejected messages";
        }
    }
    return NULL;
}

/* Whether an exchange drops a key that it routes before and after the run. */
static inline bool loses_key(const struct judged_state *state, const char *name)
{
    static const char *const keys[] = {"a", "b", "c", "d", "other"};
    bool loses = false;

    for (size_t i = 0; i < COUNT(keys); ++i) {
        const struct lq_routing_key key = LQ_EXACT_KEY(keys[i]);

        loses |=
            lq_router_route(state->first.router, name, key).routed ==
                LQ_MATCH_YES &&
            lq_router_route(state->last.router, name, key).routed ==
                LQ_MATCH_YES &&
            lq_router_route(state->now.router, name, key).routed == LQ_MATCH_NO;
    }
    return loses;
}

/* Whether an existing queue has neither its first policy nor its last. */
static inline bool has_third_policy(const struct judged_state *state,
                                    const char *name)
{
    const struct lq_live_policy *const now =
        lq_graph_node(&state->now, name)->facts.in_force.policy.policy;

    return now != lq_graph_node(&state->first, name)
                      ->facts.in_force.policy.policy &&
           now !=
               lq_graph_node(&state->last, name)->facts.in_force.policy.policy;
}

static inline void build_state(const struct scene *scene, size_t turn,
                               struct lq_queue_graph *out)
{
    assert_int_equal(
        lq_queue_graph_build(scene_state(scene, turn), scene->arena, out),
        LQ_OK);
}

/* The first fault of the scene's turns, such as "b drops expired messages". */
static inline const char *scene_fault(const struct scene *scene)
{
    struct judged_state state = {.scene = scene, .filled.arena = scene->arena};

    build_state(scene, 0, &state.first);
    build_state(scene, scene->turns, &state.last);
    for (size_t turn = 1; turn < scene->turns; ++turn) {
        build_state(scene, turn, &state.now);
        find_filled(&state, turn);
        for (size_t i = 0; i < scene->count; ++i) {
            const struct scene_line *const at = &scene->lines[i];
            const char *fault = NULL;

            if (at->queue && !at->is_written &&
                has_third_policy(&state, at->queue->name)) {
                fault = "gets a third policy";
            } else if (at->queue &&
                       lq_map_get(&state.filled, at->queue->name)) {
                fault = queue_fault(&state,
                                    lq_graph_node(&state.now, at->queue->name));
            } else if (at->exchange && loses_key(&state, at->exchange->name)) {
                fault = "drops a key";
            }
            if (fault) {
                return lq_format(scene->arena, "%s %s", scene_name(scene, at),
                                 fault);
            }
        }
    }
    return NULL;
}

#endif
