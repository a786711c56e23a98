/* The queues of '--retire': they lose their bindings, and go once empty. */
#ifndef LQ_PRUNE_RETIRE_H
#define LQ_PRUNE_RETIRE_H

#include "prune/plan.h"

/*
 * Whether a live queue is named, or is a bucket or DLQ of a named entry. One
 * that is planned or belongs to a connection is never retired.
 */
bool lq_is_retired(const struct lq_prune_case *about, const char *queue);

/*
 * Refuses the names of planned queues, and warns of those that retire nothing.
 * LQ_OK or LQ_INVALID.
 */
enum lq_status lq_retire_check(const struct lq_prune_case *about,
                               struct lq_diags *diags) LQ_CHECK;

#endif
