#include "graph/change.h"

#include "base/quantity.h"
#include "base/text.h"

/* Delay queues in a row that are followed. */
#define MOST_DELAYS 8

/* Orders the answers to whether a message reaches a queue. */
static const uint64_t certainty[] = {
    [LQ_MATCH_NO] = 0, [LQ_MATCH_UNKNOWN] = 1, [LQ_MATCH_YES] = 2};

enum lq_status lq_graph_change_build(const struct lq_live *before,
                                     const struct lq_live *after,
                                     struct lq_arena *arena,
                                     struct lq_graph_change *out)
{
    return lq_worse(lq_queue_graph_build(before, arena, &out->before),
                    lq_queue_graph_build(after, arena, &out->after));
}

/* The certainty that a dead letter of a queue arrives, past any delay queue. */
static uint64_t way_out(const struct lq_queue_graph *graph,
                        const struct lq_queue_node *node,
                        struct lq_routing_key key)
{
    uint64_t least = certainty[node->exchange ? LQ_MATCH_YES : LQ_MATCH_NO];

    for (int i = 0; i < MOST_DELAYS && least > 0; ++i) {
        struct lq_routing routing;

        key = node->key ? LQ_EXACT_KEY(node->key) : key;
        routing = lq_router_route(graph->router, node->exchange, key);
        least = lq_min(least, certainty[routing.routed]);
        node = routing.count == 1 && !routing.partial
                   ? lq_graph_node(graph, routing.items->queue->name)
                   : NULL;
        if (!node || node->purpose != LQ_PURPOSE_WAITING) {
            break;
        }
    }
    return least;
}

static bool is_stranded(const struct lq_graph_change *change,
                        const struct lq_queue_node *old,
                        const struct lq_queue_node *new,
                        struct lq_routing_key key)
{
    return way_out(&change->after, new, key) <
           way_out(&change->before, old, key);
}

const char *lq_stranded_key(const struct lq_graph_change *change,
                            const struct lq_queue_node *old,
                            const struct lq_queue_node *new,
                            const struct lq_array *keys)
{
    const struct lq_routing_key *const items = keys->items;
    const struct lq_live *const live = change->before.live;

    for (size_t i = 0; i < keys->count; ++i) {
        if (is_stranded(change, old, new, items[i])) {
            return new->key ? new->key : items[i].text;
        }
        if (!items[i].is_pattern ||
            lq_str_equal_or_null(old->exchange, new->exchange)) {
            continue;
        }
        /* both exchanges may route some of these keys, but not the same */
        for (size_t k = 0; k < live->bindings.count; ++k) {
            const struct lq_live_binding *const at =
                lq_live_binding_at(live, k);
            const struct lq_routing_key key =
                lq_binding_keys(change->before.router, at);

            if (lq_str_equal_or_null(at->source, old->exchange) &&
                lq_topic_match(items[i].text, key) == LQ_MATCH_YES &&
                is_stranded(change, old, new, key)) {
                return key.text;
            }
        }
    }
    return NULL;
}

const char *lq_stranded_text(const struct lq_queue_node *old,
                             const struct lq_queue_node *new, const char *key,
                             struct lq_arena *arena)
{
    const struct lq_live_policy *const policy =
        lq_setting_of(&old->facts, "x-dead-letter-exchange").policy;

    return lq_format(
        arena, "queue '%s' would lose its dead-letter %s%s%s", new->queue->name,
        new->exchange ? "route" : "exchange",
        lq_str_equal(key, "#") ? "" : lq_format(arena, " for key '%s'", key),
        policy
            ? lq_format(arena, ", which policy '%s' gives it now", policy->name)
            : "");
}

bool lq_loses_publishers(const struct lq_graph_change *change,
                         const struct lq_binding *binding)
{
    const char *const source = binding->source;
    const struct lq_routing_key keys = lq_binding_keys(
        change->before.router,
        &(struct lq_live_binding){.source = source,
                                  .routing_key = binding->routing_key});

    return certainty[lq_router_route(change->after.router, source, keys)
                         .routed] <
           certainty[lq_router_route(change->before.router, source, keys)
                         .routed];
}
