/* Finds the queues that are replaced while their consumers run. */
#ifndef LQ_MIGRATE_HANDOVERS_H
#define LQ_MIGRATE_HANDOVERS_H

#include "change/migrate/migrate.h"

/*
 * Gives each replaced queue that is in use a handover, in the job's migration
 * and in its input. Warns of each connection that will be closed, and adds an
 * error for each reason why that cannot work. LQ_OK also with such errors.
 */
enum lq_status lq_handovers_find(struct lq_migrate_job *job) LQ_CHECK;

/*
 * For a run without handovers: adds an error for each open connection that a
 * killed run may have left without consumers. LQ_OK also with such errors.
 */
enum lq_status
lq_handovers_check_cancelled(const struct lq_migrate_job *job) LQ_CHECK;

#endif
