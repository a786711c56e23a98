/* The order of the steps that replace queues. */
#ifndef LQ_MIGRATE_REPLACE_H
#define LQ_MIGRATE_REPLACE_H

#include "change/steps/replaced.h"

/*
 * Adds the steps that replace the queues together, so that they share each
 * wait. `items` has the dead-letter queues, then the main queues, then the
 * buckets: a target gets its new limits before its sources are waited for.
 *
 * What is live tells how far an earlier run came: a queue that differs is still
 * to be deleted, and one that is as planned only needs its messages back.
 */
void lq_replace(struct lq_replaced *const *items, size_t count,
                struct lq_arena *arena, struct lq_steps *steps);

/*
 * The same for the struct lq_replaced * of `items` that have handovers, which
 * it sorts. The steps of each handover follow each other, short backlogs first.
 * The companions are emptied before all handovers, and filled after them.
 */
void lq_replace_live(const struct lq_array *items, struct lq_arena *arena,
                     struct lq_steps *steps);

/*
 * Appends the deletions of the old queues of renames, which lq_replace() leaves
 * out: a queue may dead-letter to an old name until it is replaced itself.
 */
void lq_delete_renamed(struct lq_replaced *const *items, size_t count,
                       struct lq_arena *arena, struct lq_steps *steps);

#endif
