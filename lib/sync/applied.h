/* What apply is about to write, in the form of steps. */
#ifndef LQ_SYNC_APPLIED_H
#define LQ_SYNC_APPLIED_H

#include "apply/apply.h"
#include "steps/step.h"

/*
 * Appends the writes that a request has left to do after its checks, but none
 * for the topologies that it leaves to migrate. `records` has no `steps`
 * without the whole file. A lack of memory is noted in the arena.
 */
void lq_list_applied(const struct lq_apply_request *request,
                     const struct lq_apply_report *report,
                     const struct lq_records_job *records,
                     struct lq_arena *arena, struct lq_steps *out);

#endif
