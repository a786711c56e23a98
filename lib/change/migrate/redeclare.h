/* Whether the new queues of handovers accept the former declarations. */
#ifndef LQ_MIGRATE_REDECLARE_H
#define LQ_MIGRATE_REDECLARE_H

#include "change/migrate/migrate.h"

/*
 * If there is a handover, warns with the answer that the arguments give, for
 * all replaced queues. It only reads the API.
 */
enum lq_status
lq_redeclarations_review(const struct lq_migrate_job *job) LQ_CHECK;

/*
 * No API shows whether the nodes relax their checks. Where that decides, asks a
 * spare queue, and gives a notice if they do. Returns as lq_demand().
 */
enum lq_status
lq_redeclarations_probe(const struct lq_migrate_job *job) LQ_CHECK;

#endif
