/* The bindings that steps leave in place, but that then stop routing. Does no
 * I/O. */
#ifndef LQ_STEPS_ROUTING_H
#define LQ_STEPS_ROUTING_H

#include "change/steps/step.h"
#include "core/state/live.h"

/*
 * The steps among `deletions` that LQ_DOES_KHEPRI_UNBINDS_BY_KEY concerns: they
 * remove a binding, and `after` has a binding that differs only in its
 * arguments. The arena of `after` notes a lack of memory.
 */
struct lq_steps lq_unbinds_of_kept_keys(const struct lq_steps *deletions,
                                        const struct lq_live *after);

#endif
