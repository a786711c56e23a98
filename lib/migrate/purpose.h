/* Gives the queues of definitions files what those of entries have. No I/O. */
#ifndef LQ_MIGRATE_PURPOSE_H
#define LQ_MIGRATE_PURPOSE_H

#include "migrate/plan.h"

/*
 * Returns the `plan` of struct lq_migration. A lack of memory is noted in
 * `arena`.
 */
const struct lq_topology *
lq_migration_resolve(const struct lq_migration_input *input,
                     struct lq_arena *arena);

#endif
