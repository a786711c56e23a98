/* The advice about a conflict that depends on what a broker holds. */
#ifndef LQ_COMPARE_ADVICE_H
#define LQ_COMPARE_ADVICE_H

#include "compare/finding.h"
#include "policy/in_force.h"

/*
 * Words the bindings that deleting a queue or exchange would delete, and that
 * the plan would not bring back: "; deleting it also deletes ...", printable.
 * "" if there are none.
 */
const char *lq_lost_bindings_text(const struct lq_topology *plan,
                                  const struct lq_live *live,
                                  const struct lq_finding *about,
                                  struct lq_arena *arena);

/*
 * The printable advice for an exchange that differs, with what deleting it
 * would put at risk: the exchanges whose alternate it is, the queues that
 * dead-letter to it, and lq_lost_bindings_text(). `policies` are the broker's.
 */
const char *lq_exchange_advice(const struct lq_topology *plan,
                               const struct lq_policies *policies,
                               const struct lq_finding *about,
                               struct lq_arena *arena);

/*
 * Sets `advice` where an exchange differs. Also sets it, `irreplaceable` and
 * `by_name` where a queue is to be migrated. A lack of memory is noted in the
 * arena.
 */
void lq_diff_advise(const struct lq_topology *plan, const struct lq_live *live,
                    struct lq_arena *arena, struct lq_diff *diff);

/* The queue that a finding is about; for a temporary queue, the planned one. */
const char *lq_finding_planned_name(const struct lq_finding *finding,
                                    struct lq_arena *arena);

#endif
