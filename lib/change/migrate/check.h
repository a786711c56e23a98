/* Reasons not to migrate that the definitions of a virtual host show. */
#ifndef LQ_MIGRATE_CHECK_H
#define LQ_MIGRATE_CHECK_H

#include "change/migrate/plan.h"
#include "core/base/diag.h"

/*
 * Adds an error for each reason not to begin:
 *
 * - something that matters is not shown;
 * - an exchange differs, which cannot be replaced under its publishers;
 * - a queue has an obstacle of policy/replaceable.h;
 * - the virtual host takes too few queues;
 * - a policy would delete messages of a temporary queue, or keep them out.
 *
 * Warns of the settings that lapse.
 */
void lq_migration_check(const struct lq_migration_input *about,
                        const struct lq_migration *migration,
                        struct lq_diags *diags);

#endif
