#include "change/steps/routing.h"

#include "core/model/arguments.h"
#include "core/state/planned.h"

struct lq_steps lq_unbinds_of_kept_keys(const struct lq_steps *deletions,
                                        const struct lq_live *after)
{
    struct lq_arena *const arena = after->arena;
    struct lq_steps found = {.items.item_size = sizeof(struct lq_step)};
    struct lq_map kept = {.arena = arena}; /* set of ids without arguments */

    for (size_t i = 0; i < after->bindings.count; ++i) {
        struct lq_live_binding plain = *lq_live_binding_at(after, i);
        const struct lq_live_exchange *const source =
            lq_live_exchange(after, plain.source);

        plain.arguments.count = 0;
        if (source && !lq_is_listed("topic, headers", source->type)) {
            lq_map_keep(&kept, lq_live_binding_id(&plain, arena), after);
        }
    }
    for (size_t i = 0; i < deletions->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(deletions, i);

        if (step->kind == LQ_STEP_UNBIND) {
            struct lq_binding plain = *step->binding;

            plain.argument_count = 0;
            if (lq_map_get(&kept, lq_planned_binding_id(&plain, arena))) {
                lq_steps_add(&found, step, arena);
            }
        }
    }
    return found;
}
