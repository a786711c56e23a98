#include "loss/route.h"

#include "base/text.h"
#include "model/names.h"

void lq_route_follow(struct lq_route_change *route, struct lq_routing_key key)
{
    route->old_walk = lq_follow_to_end(route->before, route->was, key);
    route->new_walk = lq_follow_to_end(route->after, route->will, key);
}

/* Delay queues in a row that a retry is traced back through. */
#define MOST_DELAYS 3

/* How clearly a delayed message is meant for a queue that gets it. */
enum recipient {
    RECIPIENT_OF_COPY,
    RECIPIENT_BY_PATTERN,
    RECIPIENT_BY_KEY,
    RECIPIENT_OF_RETRY /* its own dead letters come back to it */
};

static enum recipient recipient_of(const struct lq_queue_graph *graph,
                                   const struct lq_hop *hop)
{
    const struct lq_queue_node *const delay = hop->previous->node;
    const struct lq_routing_key key =
        hop->binding ? lq_binding_keys(graph->router, hop->binding) : hop->key;

    if (!hop->certain || hop->repeats ||
        lq_is_temporary(hop->node->queue->name) ||
        hop->end.certainty == LQ_NEVER ||
        hop->node->purpose == LQ_PURPOSE_WAITING) {
        return RECIPIENT_OF_COPY;
    }
    for (const struct lq_queue_edge *first = hop->node->out; first;
         first = first->next_out) {
        const struct lq_queue_edge *at = first;

        for (int i = 0; at && i < MOST_DELAYS; ++i) {
            if (at->to->queue == delay->queue) {
                return RECIPIENT_OF_RETRY;
            }
            at = at->to->purpose == LQ_PURPOSE_WAITING ? at->to->out : NULL;
        }
    }
    if (delay->purpose != LQ_PURPOSE_WAITING || lq_key_is_any(key)) {
        return RECIPIENT_OF_COPY;
    }
    return key.is_pattern ? RECIPIENT_BY_PATTERN : RECIPIENT_BY_KEY;
}

/* The hop of a walk in the queue that a hop of the other walk has; or NULL. */
static const struct lq_hop *same_hop(const struct lq_queue_graph *graph,
                                     const struct lq_walk *walk,
                                     const struct lq_hop *other)
{
    const struct lq_queue_node *const node =
        lq_graph_node(graph, other->node->queue->name);

    return node ? lq_walk_hop(walk, node) : NULL;
}

static bool is_bound(const struct lq_live *live, const char *queue)
{
    const struct lq_live_binding *at = lq_live_bindings_to(live, queue);

    while (at && !*at->source) {
        at = at->next;
    }
    return at != NULL;
}

const struct lq_queue_node *
lq_route_missed_queue(const struct lq_route_change *route, bool each)
{
    const struct lq_hop *const was = route->old_walk.hops;
    const struct lq_hop *const will = route->new_walk.hops;
    const struct lq_queue_node *missed = NULL;
    enum recipient best_missed = RECIPIENT_OF_COPY;
    enum recipient best_reached = RECIPIENT_OF_COPY;

    /* a queue that did not get it before takes over, as after a rename */
    for (size_t i = 0; i < will->routing.count; ++i) {
        if (will->next[i].certain &&
            !same_hop(route->before, &route->old_walk, &will->next[i])) {
            return NULL;
        }
    }
    for (size_t i = 0; i < was->routing.count && !will->routing.partial; ++i) {
        const struct lq_hop *const old = &was->next[i];
        const struct lq_hop *const next =
            same_hop(route->after, &route->new_walk, old);
        const enum recipient rank = recipient_of(route->before, old);

        if (next && next->certain) {
            best_reached = rank > best_reached ? rank : best_reached;
        } else if (each && rank == RECIPIENT_OF_RETRY &&
                   is_bound(route->after->live, old->node->queue->name)) {
            return old->node;
        } else if (rank > best_missed) {
            best_missed = rank;
            missed = old->node;
        }
    }
    return best_missed > best_reached ? missed : NULL;
}

static bool ends_in_temporary(struct lq_message_end end)
{
    return end.node && lq_is_temporary(end.node->queue->name);
}

static bool ends_worse(struct lq_route_change *route, struct lq_routing_key key,
                       bool by_time)
{
    lq_route_follow(route, key);
    const struct lq_message_end was = route->old_walk.hops->end;
    const struct lq_message_end will = route->new_walk.hops->end;

    /* an unfinished migration was judged when it began, and must go on */
    if (ends_in_temporary(was) && !ends_in_temporary(will)) {
        return was.certainty != LQ_NEVER && will.certainty == LQ_NEVER;
    }
    return will.certainty < was.certainty ||
           (by_time && will.millis < was.millis) ||
           lq_route_missed_queue(route, false);
}

/* Whether two walks pass the same queues and exchanges, with the same ends. */
static bool is_same(const struct lq_walk *a, const struct lq_walk *b)
{
    bool same = a->count == b->count;

    for (size_t i = 0; same && i < a->count; ++i) {
        const struct lq_hop *const x = &a->hops[i];
        const struct lq_hop *const y = &b->hops[i];

        same = lq_str_equal(x->node->queue->name, y->node->queue->name) &&
               lq_str_equal_or_null(x->node->exchange, y->node->exchange) &&
               x->end.millis == y->end.millis;
    }
    return same;
}

/* Whether an exchange has a binding with these arguments. */
static bool has_arguments(const struct lq_live *live, const char *exchange,
                          const struct lq_live_arguments *arguments)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal_or_null(at->source, exchange) &&
            lq_live_arguments_equal(&at->arguments, arguments)) {
            return true;
        }
    }
    return false;
}

/*
 * Two routes may each take some messages with such `keys`, but not the same
 * messages. So this tries each binding on the route that was just followed.
 */
static bool loses_binding(struct lq_route_change *route,
                          struct lq_routing_key keys, bool by_time)
{
    const struct lq_live *const live = route->before->live;
    const char *const exchange = route->was->exchange;
    struct lq_map passed = {.arena = route->before->arena};

    for (size_t i = 0; i < route->old_walk.count; ++i) {
        const struct lq_hop *const hop = &route->old_walk.hops[i];

        if (hop->next) {
            lq_map_keep(&passed, hop->node->exchange, route);
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (!lq_map_get(&passed, at->source)) {
            continue;
        }
        const struct lq_routing_key key =
            lq_binding_keys(route->before->router, at);

        if (at->arguments.count > 0
                ? lq_str_equal(at->source, exchange) &&
                      !has_arguments(route->after->live, route->will->exchange,
                                     &at->arguments)
                : keys.is_pattern &&
                      lq_topic_match(keys.text, key) == LQ_MATCH_YES &&
                      ends_worse(route, key, by_time)) {
            return true;
        }
    }
    return false;
}

bool lq_route_worsens(struct lq_route_change *route,
                      const struct lq_routing_key *keys, size_t count,
                      bool by_time)
{
    for (size_t i = 0; route->was->exchange && i < count; ++i) {
        if (ends_worse(route, keys[i], by_time) ||
            (route->new_walk.hops->end.certainty == LQ_PERHAPS &&
             !is_same(&route->old_walk, &route->new_walk) &&
             loses_binding(route, keys[i], by_time))) {
            return true;
        }
    }
    return false;
}
