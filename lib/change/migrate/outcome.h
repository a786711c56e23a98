/* What stays replaced after a run that ends halfway. */
#ifndef LQ_MIGRATE_OUTCOME_H
#define LQ_MIGRATE_OUTCOME_H

#include "change/migrate/migrate.h"

/* Sets the `outcome` of each queue and exchange by the steps that were taken.
 */
void lq_outcomes_note(const struct lq_migrate_job *job,
                      const struct lq_execution *execution);

/*
 * Corrects them by a rollback's reading of the broker. A missing object counts
 * as replaced, since the rollback declares it as planned.
 */
void lq_outcomes_correct(const struct lq_migration *migration,
                         const struct lq_exchange_changes *exchanges,
                         const struct lq_live *live);

/* Warns of what stays replaced, if anything does, and of who cannot start. */
void lq_outcomes_report(const struct lq_migrate_job *job,
                        struct lq_diags *diags);

#endif
