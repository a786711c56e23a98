/* What the review says about the switch of queues whose consumers run. */
#ifndef LQ_MIGRATE_CLOSINGS_H
#define LQ_MIGRATE_CLOSINGS_H

#include "change/migrate/migrate.h"
#include "change/steps/consumers.h"

/*
 * Warns of each connection that lq_closings_find() has found, and of messages
 * by name to the queues with a handover. Returns as lq_management_get().
 */
enum lq_status
lq_closings_review(const struct lq_migrate_job *job,
                   const struct lq_consumers *consumers) LQ_CHECK;

#endif
