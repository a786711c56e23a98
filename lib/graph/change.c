#include "graph/change.h"

#include "base/quantity.h"
#include "base/text.h"
#include "compare/worker.h"
#include "live/system.h"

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
 * Whether a queue keeps what it gets. A tap goes with its client, and a queue
 * that deletes itself may be one whose client is not seen. A queue with a TTL
 * and the name of a delay queue may have no consumer.
 */
static enum lq_match keeps_messages(const struct lq_live *live,
                                    const struct lq_queue_node *node)
{
    const struct lq_live_queue *const queue = node->queue;
    const bool auto_delete = queue->auto_delete == LQ_LIVE_YES;

    if (lq_is_connection_queue(live, queue->name) ||
        (auto_delete && (queue->consumed || queue->consumers > 0))) {
        return LQ_MATCH_NO;
    }
    return (!node->exchange &&
            (auto_delete ||
             (node->ttl >= 0 && (node->hints & LQ_HINT_WAITING)))) ||
                   lq_is_worker_queue(live, queue->name)
               ? LQ_MATCH_UNKNOWN
               : LQ_MATCH_YES;
}

/*
 * The certainty that a dead letter of a queue arrives in a queue that keeps it,
 * past so many delay queues.
 */
static uint64_t way_out(const struct lq_queue_graph *graph,
                        const struct lq_queue_node *node,
                        struct lq_routing_key key, int delays)
{
    const struct lq_queue_node *const start = node;
    uint64_t least = certainty[LQ_MATCH_YES];

    for (; node && node->exchange; --delays) {
        bool arrives = false;
        bool is_sure = false;
        bool has_tap = false;

        key = node->key ? LQ_EXACT_KEY(node->key) : key;
        struct lq_routing routing =
            lq_router_route(graph->router, node->exchange, key);
        node = NULL;
        for (size_t i = 0; i < routing.count; ++i) {
            const struct lq_queue_node *const next =
                lq_graph_node(graph, routing.items[i].queue->name);
            /* the broker drops a message that comes back by expiry alone */
            const enum lq_match keeps = next == start && next->ttl >= 0
                                            ? LQ_MATCH_UNKNOWN
                                            : keeps_messages(graph->live, next);

            has_tap |= keeps != LQ_MATCH_YES;
            is_sure |= keeps == LQ_MATCH_YES && routing.items[i].certain;
            if (keeps != LQ_MATCH_NO) {
                node = next;
                arrives |= next->purpose != LQ_PURPOSE_WAITING || delays == 0;
            }
        }
        least = lq_min(
            least,
            certainty[has_tap && !is_sure ? LQ_MATCH_UNKNOWN : routing.routed]);
        if (arrives || routing.partial) {
            return least;
        }
    }
    return certainty[LQ_MATCH_NO];
}

bool lq_is_routed(const struct lq_queue_graph *graph, const char *exchange,
                  struct lq_routing_key key)
{
    const struct lq_queue_node source = {.exchange = exchange};

    return way_out(graph, &source, key, 0) == certainty[LQ_MATCH_YES] &&
           way_out(graph, &source, key, MOST_DELAYS) != certainty[LQ_MATCH_NO];
}

static bool is_stranded(const struct lq_graph_change *change,
                        const struct lq_queue_node *old,
                        const struct lq_queue_node *new,
                        struct lq_routing_key key)
{
    return way_out(&change->after, new, key, MOST_DELAYS) <
           way_out(&change->before, old, key, MOST_DELAYS);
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
        } else if (way_out(&change->after, new, items[i], MOST_DELAYS) ==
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
