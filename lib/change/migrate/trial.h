/* How long the consumers of a handover get to attach to its new queues. */
#ifndef LQ_MIGRATE_TRIAL_H
#define LQ_MIGRATE_TRIAL_H

#include "change/migrate/migrate.h"

/*
 * The backoff of a queue's running consumers; zero unless it is an entry's main
 * queue. They may have a former release's backoff, which only the buckets in
 * `live` show.
 */
struct lq_reconnect_backoff
lq_reconnect_backoff_of(const struct lq_queue *queue,
                        const struct lq_live *live);

/*
 * Sets `backoff` and `trial_millis` of each handover, once the handovers are
 * joined. Warns of a long pause.
 */
void lq_trials_plan(const struct lq_migrate_job *job);

#endif
