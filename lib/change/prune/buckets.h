/*
 * The former buckets of an entry stay through the sync that adds its new ones.
 * A consumer that runs before those exist must still have the former delays.
 */
#ifndef LQ_PRUNE_BUCKETS_H
#define LQ_PRUNE_BUCKETS_H

#include "change/prune/plan.h"
#include "compare/findings/finding.h"

/* The names of the existing main queues that get a bucket: const char *. */
struct lq_array lq_entries_with_new_buckets(const struct lq_prune_case *about);

/*
 * Takes the buckets that must wait out of the judged `findings`, with the
 * routes of their retries, and sets `postponed` to their deletions. The main
 * queues of lq_entries_with_new_buckets() must be counted.
 */
void lq_postpone_buckets(const struct lq_prune_case *about,
                         struct lq_diff *findings);

/* Takes what the deletions `postponed` are about out of `findings`. */
void lq_diff_remove_postponed(struct lq_diff *findings,
                              const struct lq_steps *postponed,
                              struct lq_arena *arena);

#endif
