/* Finds the queues that an application may declare, to switch them together. */
#ifndef LQ_MIGRATE_APPLICATION_H
#define LQ_MIGRATE_APPLICATION_H

#include "change/migrate/migrate.h"

/* Gives the queues of the handover `from` to the handover `to`. */
void lq_handovers_join(const struct lq_migration *migration,
                       const struct lq_handover *from, struct lq_handover *to);

/*
 * Adds to each handover the replaced queues of its entries, its retry and
 * dead-letter queues, and those named after its queues. Handovers that share
 * one are joined. If the vhost's default type changes, one handover gets that
 * and all queues. Does nothing if max-queues leaves too little room. Returns as
 * lq_management_get().
 */
enum lq_status lq_applications_find(struct lq_migrate_job *job) LQ_CHECK;

#endif
