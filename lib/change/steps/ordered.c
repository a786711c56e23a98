#include "change/steps/ordered.h"

#include "core/base/quantity.h"

static size_t batch_of(const struct lq_write_order *order,
                       const struct lq_step *step)
{
    if (!step->binding) {
        return lq_batch_of(order, step->queue != NULL, step->name);
    }
    struct lq_binding binding = *step->binding;

    /* a temporary queue may take the binding at first */
    binding.destination = step->planned ? step->planned->name : step->name;
    return lq_batch_of_binding(order, &binding);
}

void lq_steps_add_ordered(struct lq_steps *out,
                          const struct lq_write_order *order, size_t first,
                          const struct lq_steps *writes,
                          const struct lq_steps *declarations,
                          struct lq_arena *arena)
{
    const size_t count = writes->items.count;
    struct lq_array *const batches =
        lq_alloc_array(arena, count + 1, sizeof(*batches));

    for (size_t i = 0; batches && i < declarations->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(declarations, i);
        const size_t batch =
            order ? lq_max(batch_of(order, step), first) - first : count;

        batches[batch].item_size = sizeof(void *);
        lq_array_add(&batches[batch], &step, arena);
    }
    for (size_t i = 0; batches && i <= count; ++i) {
        for (size_t k = 0; k < batches[i].count; ++k) {
            lq_steps_add(out, lq_array_pointer(&batches[i], k), arena);
        }
        if (i < count) {
            lq_steps_add(out, lq_step_at(writes, i), arena);
        }
    }
}
