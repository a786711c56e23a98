#include "prune/feed.h"

#include "base/text.h"

struct lq_array lq_feeds_list(const struct lq_queue_graph *graph,
                              const struct lq_array *shovels)
{
    const struct lq_live_exchange *const *const exchanges =
        graph->live->exchanges.items;
    const struct lq_live_shovel *const ends = shovels->items;
    struct lq_arena *const arena = graph->arena;
    struct lq_array feeds = {.item_size = sizeof(struct lq_feed)};

    for (size_t i = 0; i < graph->live->exchanges.count; ++i) {
        const char *const alternate =
            lq_router_alternate(graph->router, exchanges[i]->name);

        if (alternate) {
            lq_array_add(
                &feeds,
                &(struct lq_feed){
                    alternate, LQ_ANY_KEY,
                    lq_format(arena,
                              "it is on the route of the alternate exchange "
                              "of '%s'",
                              exchanges[i]->name)},
                arena);
        }
    }
    for (size_t i = 0; i < shovels->count; ++i) {
        if (ends[i].exchange && !ends[i].is_source) {
            lq_array_add(
                &feeds,
                &(struct lq_feed){
                    ends[i].exchange,
                    ends[i].key ? LQ_EXACT_KEY(ends[i].key) : LQ_ANY_KEY,
                    lq_format(arena, "it is on the route of shovel '%s'",
                              ends[i].name)},
                arena);
        }
    }
    return feeds;
}
