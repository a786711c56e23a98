/* Lists the steps that declare and that set policies in the order of a run. */
#ifndef LQ_STEPS_ORDERED_H
#define LQ_STEPS_ORDERED_H

#include "change/apply/write_order.h"
#include "change/steps/step.h"

/*
 * Appends both lists to `out`. `writes` has a step for each write of `order`
 * from `first` on; `declarations` keep their order within a batch. Without
 * `order`, they all follow the writes. The arena notes a lack of memory.
 */
void lq_steps_add_ordered(struct lq_steps *out,
                          const struct lq_write_order *order, size_t first,
                          const struct lq_steps *writes,
                          const struct lq_steps *declarations,
                          struct lq_arena *arena);

#endif
