/*
 * Applications that use a queue, although the broker counts no consumer. A
 * poller is one that takes its messages with basic.get.
 */
#ifndef LQ_MIGRATE_POLLERS_H
#define LQ_MIGRATE_POLLERS_H

#include "change/migrate/migrate.h"

/*
 * Gives a handover to each replaced queue without one whose workers poll. A
 * queue that only gets messages becomes the companion of a handover of its own,
 * since its publishers may bind it at each request. Returns as lq_depth_read().
 */
enum lq_status lq_pollers_find(const struct lq_migrate_job *job) LQ_CHECK;

/*
 * Whether the statistics show that workers have polled a queue. A quorum queue
 * counts such a worker as a consumer for as long as it holds a message.
 */
enum lq_status lq_queue_was_polled(struct lq_session *session,
                                   const char *queue, bool *out) LQ_CHECK;

#endif
