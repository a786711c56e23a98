/* Finds the objects that a prune may delete. Does no I/O. */
#ifndef LQ_PRUNE_FIND_H
#define LQ_PRUNE_FIND_H

#include "change/prune/plan.h"
#include "compare/findings/finding.h"

/*
 * Whether a finding is drift beside entries that only `prunes_entries` ends:
 * another entry, a further binding, or a former policy.
 */
bool lq_needs_claim(const struct lq_finding *finding);

/*
 * Finds what a diff with the same options calls left over. What entries that
 * stay have left goes to `entries`. The rest goes to `files`, with every
 * retired queue and its bindings. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_unwanted_find(const struct lq_prune_case *about,
                                struct lq_arena *arena, struct lq_diff *files,
                                struct lq_diff *entries) LQ_CHECK;

#endif
