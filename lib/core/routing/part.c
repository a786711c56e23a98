#include "core/routing/part.h"

#include "core/base/text.h"
#include "core/routing/graph.h"
#include "core/state/planned.h"

#include <string.h>

/* Dead letters with a key have reached a queue. */
struct part_arrival {
    const struct lq_queue_node *node;
    struct lq_routing_key key;
};

struct part_search {
    const struct lq_topology *whole;
    struct lq_arena *arena;
    struct lq_topology_part *part;
    struct lq_live live; /* as `whole` plans it */
    struct lq_policies policies;
    struct lq_queue_graph graph;
    struct lq_map routed;     /* set of the exchanges and keys followed */
    struct lq_array arrivals; /* struct part_arrival, yet to be followed */
};

static void add(struct lq_map *set, const char *name)
{
    lq_map_keep(set, name, set);
}

static size_t size_of(const struct lq_topology_part *part)
{
    return part->exchanges.count + part->queues.count + part->policies.count;
}

/* Adds what a message passes and reaches, unless it is known. */
static void route(struct part_search *search, const char *exchange,
                  struct lq_routing_key key)
{
    struct lq_router *const router = search->graph.router;
    const char *const id =
        lq_format(search->arena, "%d %zu %s%s", key.is_pattern,
                  strlen(key.text), key.text, exchange);

    if (lq_map_get(&search->routed, id)) {
        return;
    }
    add(&search->routed, id);
    struct lq_routing routing = lq_router_route(router, exchange, key);
    for (size_t i = 0; lq_router_passed(router, i); ++i) {
        add(&search->part->exchanges, lq_router_passed(router, i));
    }
    for (size_t i = 0; i < routing.count; ++i) {
        const char *const name = routing.items[i].queue->name;
        const struct part_arrival arrival = {
            lq_graph_node(&search->graph, name), key};

        add(&search->part->queues, name);
        lq_array_add(&search->arrivals, &arrival, search->arena);
    }
}

/*
 * Follows what has arrived to its end. Dead letters keep their key, so a retry
 * queue that many share leads back to one queue alone.
 */
static void follow_arrivals(struct part_search *search)
{
    while (search->arrivals.count > 0) {
        const struct part_arrival *const all = search->arrivals.items;
        const struct part_arrival last = all[--search->arrivals.count];

        if (last.node->exchange) {
            route(search, last.node->exchange,
                  last.node->key ? LQ_EXACT_KEY(last.node->key) : last.key);
        }
    }
}

/* Routes the dead letters of a queue. */
static void follow(struct part_search *search, const struct lq_queue_node *node)
{
    if (node->exchange && lq_live_exchange(&search->live, node->exchange)) {
        add(&search->part->exchanges, node->exchange);
    }
    for (const struct lq_queue_edge *at = node->out; at; at = at->next_out) {
        route(search, node->exchange, at->key);
    }
}

/* What no queue of the part takes needs the alternate exchange. */
static void add_alternates(struct part_search *search)
{
    for (size_t i = 0; i < search->whole->exchange_count; ++i) {
        const char *const name = search->whole->exchanges[i].name;
        const char *const alternate =
            lq_router_alternate(search->graph.router, name);

        if (alternate && lq_map_get(&search->part->exchanges, name)) {
            route(search, alternate, LQ_ANY_KEY);
        }
    }
}

/* Adds the policies and queues whose names are in a set. */
static void add_named(struct part_search *search, const struct lq_map *names)
{
    const struct lq_topology *const whole = search->whole;

    for (size_t i = 0; i < whole->policy_count; ++i) {
        if (lq_map_get(names, whole->policies[i].name)) {
            add(&search->part->policies, whole->policies[i].name);
        }
    }
    for (size_t i = 0; i < search->graph.count; ++i) {
        const struct lq_queue_node *const node = &search->graph.nodes[i];
        const struct lq_live_policy *const policy =
            node->facts.in_force.policy.policy;

        if (lq_map_get(names, node->queue->name)) {
            add(&search->part->queues, node->queue->name);
            follow(search, node);
        } else if (policy && lq_map_get(names, policy->name) &&
                   lq_live_argument(&policy->definition,
                                    "dead-letter-exchange")) {
            follow(search, node);
        }
    }
}

static void add_sources(const struct part_search *search)
{
    struct lq_topology_part *const part = search->part;

    for (size_t i = 0; i < search->whole->binding_count; ++i) {
        const struct lq_binding *const at = &search->whole->bindings[i];

        if (lq_map_get(at->to_exchange ? &part->exchanges : &part->queues,
                       at->destination)) {
            add(&part->exchanges, at->source);
        }
    }
}

/* An entry comes whole. */
static void add_entries(const struct part_search *search)
{
    const struct lq_topology *const entries = lq_v2_part(search->whole);
    struct lq_map *const queues = &search->part->queues;

    for (size_t i = 0; i < entries->queue_count; ++i) {
        const char *const name = entries->queues[i].name;
        const char *const main = entries->queues[i].logical->entry->name;

        if (lq_map_get(queues, name) || lq_map_get(queues, main)) {
            add(queues, name);
            add(queues, main);
        }
    }
}

/* Adds the policy of an object of the part, or of one that `chosen` match. */
static void add_policy_of(const struct part_search *search,
                          const struct lq_policies *chosen,
                          enum lq_target target, const char *name)
{
    struct lq_topology_part *const part = search->part;
    const struct lq_winner ours = lq_policies_find(chosen, target, name).policy;

    if (!ours.policy && !ours.doubtful &&
        !lq_map_get(target == LQ_TARGET_EXCHANGE ? &part->exchanges
                                                 : &part->queues,
                    name)) {
        return;
    }
    const struct lq_array winners = lq_policies_first_possible(
        &search->policies.policies, target, name, SIZE_MAX, search->arena);

    for (size_t i = 0; i < winners.count; ++i) {
        const struct lq_live_policy *const policy =
            lq_array_pointer(&winners, i);

        if (policy) {
            add(&part->policies, policy->name);
        }
    }
}

/* A general policy without its exceptions would be in force for them too. */
static void add_policies(const struct part_search *search)
{
    const struct lq_topology *const whole = search->whole;
    struct lq_arena *const arena = search->arena;
    struct lq_live live;
    struct lq_policies chosen;

    lq_live_init(&live, NULL, arena);
    for (size_t i = 0; i < whole->policy_count; ++i) {
        struct lq_live_policy *const policy =
            lq_map_get(&search->part->policies, whole->policies[i].name)
                ? lq_live_policy_of(&whole->policies[i], arena)
                : NULL;

        if (policy) {
            lq_arena_note(arena,
                          lq_live_add_policy(&live, &live.policies, policy));
        }
    }
    if (lq_policies_init(&chosen, &live, arena) != LQ_OK) {
        return;
    }
    for (size_t i = 0; i < whole->exchange_count; ++i) {
        add_policy_of(search, &chosen, LQ_TARGET_EXCHANGE,
                      whole->exchanges[i].name);
    }
    for (size_t i = 0; i < whole->queue_count; ++i) {
        add_policy_of(search, &chosen,
                      lq_target_of_type(lq_queue_type_name(&whole->queues[i])),
                      whole->queues[i].name);
    }
}

enum lq_status lq_part_find(const struct lq_topology *whole,
                            const char *const *names, struct lq_arena *arena,
                            struct lq_topology_part *out)
{
    struct part_search search = {.whole = whole, .arena = arena, .part = out};
    struct lq_map named = {.arena = arena};
    size_t size = 0;
    enum lq_status status = lq_live_of(whole, arena, &search.live);

    lq_map_init(&out->exchanges, arena);
    lq_map_init(&out->queues, arena);
    lq_map_init(&out->policies, arena);
    lq_map_init(&search.routed, arena);
    lq_array_init(&search.arrivals, sizeof(struct part_arrival));
    if (status == LQ_OK) {
        status =
            lq_worse(lq_policies_init(&search.policies, &search.live, arena),
                     lq_queue_graph_build(&search.live, arena, &search.graph));
    }
    if (status != LQ_OK) {
        return status;
    }
    for (; *names; ++names) {
        add(&named, *names);
        if (lq_live_exchange(&search.live, *names)) {
            add(&out->exchanges, *names);
        }
    }
    add_named(&search, &named);
    while (size != size_of(out)) {
        size = size_of(out);
        add_alternates(&search);
        follow_arrivals(&search);
        add_entries(&search);
        add_sources(&search);
        if (whole->policy_count > 0) {
            add_policies(&search);
        }
    }
    return lq_arena_status(arena, status);
}
