#include "change/prune/feed.h"

#include "core/routing/keys.h"

const char lq_dead_letter_route[] = "it is on the dead-letter route of queue";

struct lq_array lq_feeds_list(const struct lq_queue_graph *graph,
                              const struct lq_array *shovels)
{
    const struct lq_live_shovel *const ends = shovels->items;
    struct lq_arena *const arena = graph->arena;
    struct lq_array feeds = {.item_size = sizeof(struct lq_feed)};

    for (size_t i = 0; i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];

        if (!node->exchange) {
            continue;
        }
        const struct lq_array keys = lq_queue_keys(graph, node);
        const struct lq_routing_key *const items =
            node->key ? &LQ_EXACT_KEY(node->key) : keys.items;

        for (size_t k = 0; k < (node->key ? 1 : keys.count); ++k) {
            lq_array_add(&feeds,
                         &(struct lq_feed){node->exchange, items[k],
                                           lq_dead_letter_route,
                                           node->queue->name},
                         arena);
        }
    }
    for (size_t i = 0; i < graph->live->exchanges.count; ++i) {
        const char *const name = lq_live_exchange_at(graph->live, i)->name;
        const struct lq_feed feed = {
            lq_router_alternate(graph->router, name), LQ_ANY_KEY,
            "it is on the route of the alternate exchange of", name};

        if (feed.exchange) {
            lq_array_add(&feeds, &feed, arena);
        }
    }
    for (size_t i = 0; i < shovels->count; ++i) {
        const struct lq_feed feed = {
            ends[i].exchange,
            ends[i].key ? LQ_EXACT_KEY(ends[i].key) : LQ_ANY_KEY,
            "it is on the route of shovel", ends[i].name};

        if (feed.exchange && !ends[i].is_source) {
            lq_array_add(&feeds, &feed, arena);
        }
    }
    return feeds;
}
