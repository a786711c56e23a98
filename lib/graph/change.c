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

/*
 * The certainty that a dead letter of a queue arrives, past any delay queue. A
 * queue that goes with its client, such as a tap, keeps no message.
 */
static uint64_t way_out(const struct lq_queue_graph *graph,
                        const struct lq_queue_node *node,
                        struct lq_routing_key key)
{
    uint64_t least = certainty[LQ_MATCH_YES];

    for (int hop = 0; node && node->exchange; ++hop) {
        struct lq_routing routing;
        bool arrives = hop == MOST_DELAYS;

        key = node->key ? LQ_EXACT_KEY(node->key) : key;
        routing = lq_router_route(graph->router, node->exchange, key);
        least = lq_min(least, certainty[routing.routed]);
        node = NULL;
        for (size_t i = 0; i < routing.count; ++i) {
            const struct lq_live_queue *const queue = routing.items[i].queue;

            if (queue->exclusive != LQ_LIVE_YES &&
                (queue->auto_delete != LQ_LIVE_YES ||
                 !(queue->consumed || queue->consumers > 0))) {
                node = lq_graph_node(graph, queue->name);
                arrives |= node->purpose != LQ_PURPOSE_WAITING;
            }
        }
        if (arrives || routing.partial) {
            return least;
        }
    }
    return certainty[LQ_MATCH_NO];
}

static bool is_stranded(const struct lq_graph_change *change,
                        const struct lq_queue_node *old,
                        const struct lq_queue_node *new,
                        struct lq_routing_key key)
{
    return way_out(&change->after, new, key) <
           way_out(&change->before, old, key);
}

/* Whether an exchange has a binding with these arguments. */
static bool has_arguments(const struct lq_live *live, const char *exchange,
                          const struct lq_live_arguments *arguments)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal(at->source, exchange) &&
            lq_live_arguments_equal(&at->arguments, arguments)) {
            return true;
        }
    }
    return false;
}

/*
 * Two exchanges may each route some messages with such `keys`, but not the same
 * messages. Returns a key of a binding that the new exchange lacks, or NULL.
 */
static const char *lost_binding(const struct lq_graph_change *change,
                                const struct lq_queue_node *old,
                                const struct lq_queue_node *new,
                                struct lq_routing_key keys)
{
    const struct lq_live *const live = change->before.live;

    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const struct lq_routing_key key =
            lq_binding_keys(change->before.router, at);

        if (lq_str_equal(at->source, old->exchange) &&
            (at->arguments.count > 0
                 ? !has_arguments(change->after.live, new->exchange,
                                  &at->arguments)
                 : lq_topic_match(keys.text, key) == LQ_MATCH_YES &&
                       is_stranded(change, old, new, key))) {
            return key.text;
        }
    }
    return NULL;
}

const char *lq_stranded_key(const struct lq_graph_change *change,
                            const struct lq_queue_node *old,
                            const struct lq_queue_node *new,
                            const struct lq_array *keys)
{
    const struct lq_routing_key *const items = keys->items;
    const char *key = NULL;

    for (size_t i = 0; i < keys->count && old->exchange && !key; ++i) {
        if (is_stranded(change, old, new, items[i])) {
            key = new->key ? new->key : items[i].text;
        } else if (way_out(&change->after, new, items[i]) ==
                       certainty[LQ_MATCH_UNKNOWN] &&
                   !lq_str_equal(old->exchange, new->exchange)) {
            key = lost_binding(change, old, new, items[i]);
        }
    }
    return key;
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
