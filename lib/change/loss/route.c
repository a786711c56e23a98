#include "change/loss/route.h"

#include "core/base/text.h"
#include "core/model/names.h"

void lq_route_follow(struct lq_route_change *route, struct lq_routing_key key)
{
    route->old_walk = lq_follow_to_end(route->before, route->was, key);
    route->new_walk = lq_follow_to_end(route->after, route->will, key);
}

/* Delay queues in a row that a retry is traced back through. */
#define MOST_DELAYS 3

/* How clearly a dead letter is meant for a queue that gets it; these add up. */
enum { FOR_PATTERN = 1, FOR_KEY = 2, FOR_SENDER = 3 };

/* Whether the dead letters of a queue come to `delay`, so that it gets retries.
 */
static bool retries_through(const struct lq_queue_node *node,
                            const struct lq_queue_node *delay)
{
    for (const struct lq_queue_edge *first = node->out; first;
         first = first->next_out) {
        const struct lq_queue_edge *at = first;

        for (int i = 0; at && i < MOST_DELAYS; ++i) {
            if (at->to->queue == delay->queue) {
                return node->purpose != LQ_PURPOSE_WAITING;
            }
            at = at->to->purpose == LQ_PURPOSE_WAITING ? at->to->out : NULL;
        }
    }
    return false;
}

/* That measure for the queue of a hop; 0 for a mere copy. */
static int rank_of(const struct lq_queue_graph *graph, const struct lq_hop *hop)
{
    const struct lq_routing_key key =
        hop->binding ? lq_binding_keys(graph->router, hop->binding) : hop->key;

    if (!hop->certain || hop->repeats || hop->end.certainty == LQ_NEVER ||
        lq_is_temporary(hop->node->queue->name)) {
        return 0;
    }
    return (retries_through(hop->node, hop->previous->node) ? FOR_SENDER : 0) +
           (lq_key_is_any(key) ? 0
            : key.is_pattern   ? FOR_PATTERN
                               : FOR_KEY);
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

/*
 * Whether a queue that did not get the dead letter before takes it over, as
 * after a rename. An alternate exchange only collects what has lost its queue.
 */
static bool is_taken_over(const struct lq_route_change *route)
{
    const struct lq_hop *const start = route->new_walk.hops;
    const char *const alternate =
        lq_router_alternate(route->before->router, route->was->exchange);
    bool is_taken = start->routing.partial;

    for (size_t i = 0; i < start->routing.count; ++i) {
        const struct lq_hop *const hop = &start->next[i];

        is_taken |=
            hop->certain && !same_hop(route->before, &route->old_walk, hop) &&
            !(route->was->purpose == LQ_PURPOSE_WAITING && hop->binding &&
              lq_str_equal_or_null(hop->binding->source, alternate));
    }
    return is_taken;
}

const struct lq_queue_node *
lq_route_missed_queue(const struct lq_route_change *route,
                      enum lq_substitute substitute)
{
    const struct lq_hop *const start = route->old_walk.hops;
    const struct lq_queue_node *missed = NULL;
    int best_missed = 0;
    int best_reached = 0;

    if (start->routing.count == 0 || is_taken_over(route)) {
        return NULL;
    }
    for (size_t i = 0; i < start->routing.count; ++i) {
        const struct lq_hop *const old = &start->next[i];
        const struct lq_hop *const next =
            same_hop(route->after, &route->new_walk, old);
        const int rank = rank_of(route->before, old);
        const bool is_bound =
            lq_live_bindings_to(route->after->live, old->node->queue->name);

        if (next && next->certain) {
            best_reached = rank > best_reached ? rank : best_reached;
        } else if (substitute == LQ_SUBSTITUTE_NONE && rank >= FOR_SENDER &&
                   is_bound) {
            return old->node;
        } else if (rank > best_missed &&
                   /* one of two dead-letter queues may go */
                   (is_bound || rank >= FOR_SENDER ||
                    route->was->purpose == LQ_PURPOSE_WAITING)) {
            best_missed = rank;
            missed = old->node;
        }
    }
    return best_reached < (substitute == LQ_SUBSTITUTE_SUBSCRIBER ? FOR_PATTERN
                                                                  : best_missed)
               ? missed
               : NULL;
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
           lq_route_missed_queue(route, LQ_SUBSTITUTE_EQUAL);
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
        if (ends_worse(route, keys[i], by_time)) {
            /* of a pattern, name a key that had a route */
            if (route->old_walk.hops->end.certainty == LQ_PERHAPS && !by_time &&
                !loses_binding(route, keys[i], false)) {
                lq_route_follow(route, keys[i]);
            }
            return true;
        }
        if (route->new_walk.hops->end.certainty == LQ_PERHAPS &&
            !is_same(&route->old_walk, &route->new_walk) &&
            loses_binding(route, keys[i], by_time)) {
            return true;
        }
    }
    return false;
}
