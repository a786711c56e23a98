#include "compare/import/exchange.h"

#include "core/base/text.h"
#include "core/model/names.h"

/* An entry's exchange gives its name to three. */
static const char *const suffixes[] = {"", LQ_RETRY_EXCHANGE_SUFFIX,
                                       LQ_DEAD_LETTER_EXCHANGE_SUFFIX};

static void use(struct lq_map *used, const char *name)
{
    if (name) {
        lq_map_keep(used, name, name);
    }
}

struct lq_map lq_import_used_names(const struct lq_queue_graph *graph)
{
    const struct lq_live *const live = graph->live;
    struct lq_map used = {.arena = graph->arena};

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        const char *const name = lq_live_exchange_at(live, i)->name;

        use(&used, name);
        use(&used, lq_router_alternate(graph->router, name));
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        use(&used, at->source);
        use(&used, at->to_exchange ? at->destination : NULL);
    }
    for (size_t i = 0; i < graph->count; ++i) {
        use(&used, graph->nodes[i].exchange);
    }
    return used;
}

bool lq_import_is_plain(const struct lq_live_exchange *exchange)
{
    return exchange->arguments.count == 0 && exchange->durable != LQ_LIVE_NO &&
           exchange->auto_delete != LQ_LIVE_YES &&
           exchange->internal != LQ_LIVE_YES &&
           !lq_name_is_reserved(exchange->name);
}

/* Whether another entry may derive this name. */
static bool is_derived(const char *name)
{
    size_t length = 0;

    return lq_name_ends(name, suffixes[1], &length) ||
           lq_name_ends(name, suffixes[2], &length);
}

bool lq_import_can_share(const struct lq_queue_graph *graph,
                         const struct lq_map *used,
                         const struct lq_live_binding *binding)
{
    const struct lq_routing retry = lq_router_route(
        graph->router, binding->source, LQ_EXACT_KEY(binding->routing_key));
    /* A further exchange is there for other queues, even if it has none now. */
    bool can = retry.count == 1 && !retry.partial &&
               !lq_router_passed(graph->router, 1) &&
               !lq_router_alternate(graph->router, binding->source) &&
               !is_derived(binding->source);

    for (size_t i = 0; can && i < LQ_COUNT_OF(suffixes); ++i) {
        const char *const name =
            lq_name_join(graph->arena, binding->source, suffixes[i]);
        const struct lq_live_exchange *const found =
            lq_live_exchange(graph->live, name);

        can = found ? lq_import_is_plain(found) &&
                          lq_str_equal_or_null(found->type, "direct")
                    : !lq_map_get(used, name);
    }
    return can;
}

static bool is_free(const struct lq_map *used, const char *name)
{
    bool result = !is_derived(name);

    for (size_t i = 0; result && i < LQ_COUNT_OF(suffixes); ++i) {
        result =
            !lq_map_get(used, lq_name_join(used->arena, name, suffixes[i]));
    }
    return result;
}

const char *lq_import_new_exchange(struct lq_map *used, const char *queue)
{
    const char *name = queue;

    for (size_t i = 1; !is_free(used, name) && !used->arena->failed; ++i) {
        name = i == 1 ? lq_format(used->arena, "%s.direct", queue)
                      : lq_format(used->arena, "%s.direct.%zu", queue, i);
    }
    use(used, name);
    return name;
}
