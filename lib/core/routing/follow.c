#include "core/routing/follow.h"

#include "core/base/quantity.h"
#include "core/policy/risk.h"
#include "core/routing/worker.h"
#include "core/state/system.h"

/* One message is followed through at most this many queues. */
#define MOST_PASSES 64

const struct lq_hop *lq_walk_hop(const struct lq_walk *walk,
                                 const struct lq_queue_node *node)
{
    return node->hop > 0 && node->hop < walk->count &&
                   walk->hops[node->hop].node == node
               ? &walk->hops[node->hop]
               : NULL;
}

/* Appends the hops that follow `hop`. */
static void dead_letter(const struct lq_queue_graph *graph,
                        struct lq_walk *walk, struct lq_hop *hop,
                        bool certain_only)
{
    const struct lq_routing_key key =
        hop->node->key ? LQ_EXACT_KEY(hop->node->key) : hop->key;
    const struct lq_routing routing =
        lq_router_route(graph->router, hop->node->exchange, key);

    hop->routing =
        (struct lq_routing){NULL, 0, routing.routed, routing.partial};
    for (size_t i = 0; i < routing.count; ++i) {
        const struct lq_destination *const to = &routing.items[i];
        struct lq_queue_node *const node =
            lq_graph_node(graph, to->queue->name);
        const bool closes = to->queue == walk->hops->node->queue;
        const bool repeats = closes || lq_walk_hop(walk, node);

        if (walk->count == graph->most_hops) {
            hop->routing.partial = true;
        } else if (to->certain || !certain_only) {
            node->hop = repeats ? node->hop : walk->count;
            walk->closing = closes && !walk->closing ? hop : walk->closing;
            walk->hops[walk->count++] = (struct lq_hop){
                node, key, hop, to->certain, repeats, .binding = to->binding};
            ++hop->routing.count;
        }
    }
}

struct lq_walk lq_follow(const struct lq_queue_graph *graph,
                         const struct lq_queue_node *start,
                         struct lq_routing_key key,
                         bool (*passes)(const struct lq_queue_node *node),
                         bool certain_only)
{
    struct lq_walk walk = {graph->hops, 1, NULL};

    *walk.hops = (struct lq_hop){.node = start, .key = key};
    for (size_t i = 0, passed = 0; i < walk.count; ++i) {
        struct lq_hop *const hop = &walk.hops[i];

        if (hop->node->exchange && !hop->repeats &&
            (i == 0 || passes(hop->node))) {
            hop->next = walk.hops + walk.count;
            hop->routing.partial = true;
            if (passed++ < MOST_PASSES) {
                dead_letter(graph, &walk, hop, certain_only);
            }
        }
    }
    return walk;
}

/*
 * Whether a queue keeps what it gets. A tap goes with its client, and a queue
 * that deletes itself may be a tap whose client is not seen. A queue with a TTL
 * and the name of a delay queue may have no consumer.
 */
static enum lq_certainty keeps_messages(const struct lq_live *live,
                                        const struct lq_queue_node *node)
{
    const struct lq_live_queue *const queue = node->queue;
    const bool auto_delete = queue->auto_delete == LQ_LIVE_YES;

    if (lq_is_connection_queue(live, queue->name) ||
        (auto_delete && lq_node_is_consumed(node))) {
        return LQ_NEVER;
    }
    return (!node->exchange &&
            (auto_delete ||
             (node->ttl >= 0 && (node->hints & LQ_HINT_WAITING)))) ||
                   lq_is_worker_queue(live, queue->name)
               ? LQ_PERHAPS
               : LQ_ALWAYS;
}

static bool is_safer(struct lq_message_end a, struct lq_message_end b)
{
    return a.certainty == b.certainty ? a.millis > b.millis
                                      : a.certainty > b.certainty;
}

/* The end of a message that leaves the queue of a hop. */
static struct lq_message_end end_after(const struct lq_hop *hop)
{
    struct lq_message_end best = {.kind = LQ_END_NO_ROUTE};
    /* The message takes one of the routes, if that is all that is certain. */
    const struct lq_hop *worst =
        hop->routing.routed == LQ_MATCH_YES && hop->routing.count > 0
            ? hop->next
            : NULL;

    if (hop->routing.partial) {
        best.certainty = LQ_PERHAPS;
        best.millis = LQ_HARMLESS_MILLIS;
    }
    for (size_t i = 0; i < hop->routing.count; ++i) {
        const struct lq_hop *const next = &hop->next[i];
        struct lq_message_end end = next->end;

        if (worst && is_safer(worst->end, end)) {
            worst = next;
        }
        if (!next->certain && end.certainty == LQ_ALWAYS) {
            end.certainty = LQ_PERHAPS;
        }
        best = is_safer(best, end) ? best : end;
    }
    return worst && is_safer(worst->end, best) ? worst->end : best;
}

/* The end of a message that arrives on a hop of a walk from `start`. */
static struct lq_message_end end_in(const struct lq_live *live,
                                    const struct lq_hop *hop,
                                    const struct lq_queue_node *start)
{
    const struct lq_queue_node *const node = hop->node;
    const bool waits = node->purpose == LQ_PURPOSE_WAITING;
    const bool returns = node->queue == start->queue && !waits;
    const enum lq_certainty keeps = keeps_messages(live, node);
    /* -1 becomes LQ_UNLIMITED */
    const uint64_t ttl = (uint64_t)(returns ? start : node)->ttl;
    const uint64_t expires = (uint64_t)lq_queue_number(node, "x-expires");
    struct lq_message_end end = end_after(hop);

    if (keeps == LQ_NEVER) {
        return (struct lq_message_end){LQ_NEVER, 0, LQ_END_TAP, node};
    }
    /* the broker drops a message that comes back by expiry alone */
    if (hop->repeats && (waits || ttl != LQ_UNLIMITED)) {
        return (struct lq_message_end){returns ? LQ_PERHAPS : LQ_NEVER, 0,
                                       LQ_END_CYCLE, node};
    }
    if (waits && hop->next) {
        end.certainty = keeps < end.certainty ? keeps : end.certainty;
        return end;
    }
    /* only the key of the message can tell whether it is passed on */
    if (end.certainty == LQ_PERHAPS && hop->key.is_pattern && !node->key) {
        end.millis = 0;
    }
    end.millis =
        expires < ttl ? expires : lq_min(ttl, LQ_HARMLESS_MILLIS) + end.millis;
    return (struct lq_message_end){
        keeps, lq_min(end.millis, LQ_HARMLESS_MILLIS), LQ_END_QUEUE, node};
}

static bool expires_soon(const struct lq_queue_node *node)
{
    return node->purpose == LQ_PURPOSE_WAITING ||
           (uint64_t)node->ttl < LQ_HARMLESS_MILLIS;
}

struct lq_walk lq_follow_to_end(const struct lq_queue_graph *graph,
                                const struct lq_queue_node *start,
                                struct lq_routing_key key)
{
    const struct lq_walk walk =
        lq_follow(graph, start, key, expires_soon, false);

    for (size_t i = walk.count; --i > 0;) {
        walk.hops[i].end = end_in(graph->live, &walk.hops[i], start);
    }
    /* such a queue holds a dead letter until it has a route */
    walk.hops->routing.partial |= start->exchange && walk.count == 1 &&
                                  lq_limits_of(&start->facts).at_least_once;
    walk.hops->end = end_after(walk.hops);
    return walk;
}

bool lq_is_routed(const struct lq_queue_graph *graph, const char *exchange,
                  struct lq_routing_key key)
{
    static const struct lq_live_queue publisher;
    const struct lq_queue_node source = {&publisher, .exchange = exchange};
    const struct lq_hop *const first =
        lq_follow_to_end(graph, &source, key).hops;
    bool is_routed = first->end.certainty == LQ_ALWAYS;

    for (size_t i = 0; i < first->routing.count; ++i) {
        const struct lq_hop *const next = &first->next[i];

        is_routed |= next->certain && next->end.certainty != LQ_NEVER &&
                     keeps_messages(graph->live, next->node) == LQ_ALWAYS;
    }
    return is_routed;
}
