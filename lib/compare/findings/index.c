#include "compare/findings/index.h"

#include "core/state/planned.h"

static void add(struct lq_map *map, const char *id, struct lq_indexed object)
{
    lq_map_keep(map, id, lq_clone(map->arena, &object, sizeof(object)));
}

struct lq_plan_index lq_plan_index_of(const struct lq_topology *plan,
                                      struct lq_arena *arena)
{
    struct lq_plan_index index;

    for (size_t i = 0; i <= LQ_VHOST; ++i) {
        lq_map_init(&index.maps[i], arena);
    }
    lq_arena_note(arena,
                  lq_map_reserve(&index.maps[LQ_QUEUE], plan->queue_count));
    lq_arena_note(arena,
                  lq_map_reserve(&index.maps[LQ_BINDING], plan->binding_count));
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        add(&index.maps[LQ_EXCHANGE], at->name,
            (struct lq_indexed){at->logical ? NULL : at->place, at->group,
                                at->ownership, false});
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        add(&index.maps[LQ_QUEUE], at->name,
            (struct lq_indexed){at->logical ? NULL : at->place, at->group,
                                at->ownership, at->foreign_bindings});
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        add(&index.maps[LQ_BINDING], lq_planned_binding_id(at, arena),
            (struct lq_indexed){.place = at->logical ? NULL : at->place});
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        add(&index.maps[LQ_POLICY], plan->policies[i].name,
            (struct lq_indexed){.place = plan->policies[i].place});
    }
    return index;
}
