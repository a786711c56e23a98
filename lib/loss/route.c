#include "loss/route.h"

#include "base/text.h"
#include "model/names.h"

void lq_route_follow(struct lq_route_change *route, struct lq_routing_key key)
{
    route->old_walk = lq_follow_to_end(route->before, route->was, key);
    route->new_walk = lq_follow_to_end(route->after, route->will, key);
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
           (by_time && will.millis < was.millis);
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
