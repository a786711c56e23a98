/* The steps that set and delete the policies of policy/during.h. */
#ifndef LQ_MIGRATE_POLICIES_H
#define LQ_MIGRATE_POLICIES_H

#include "change/migrate/plan.h"

/*
 * Adds the steps that set the policies which the queues of `input` need, and
 * fills in the migration's `policy_of`. Its `replaced` must be complete.
 */
void lq_add_policy_steps(const struct lq_migration_input *input,
                         struct lq_migration *migration,
                         struct lq_arena *arena);

/*
 * Inserts the deletion of each such policy, an earlier run's too, after that of
 * the last queue that needs it, and not before the step at `first`. A policy
 * stays if such a queue does.
 */
void lq_insert_policy_deletions(struct lq_migration *migration, size_t first,
                                struct lq_arena *arena);

#endif
