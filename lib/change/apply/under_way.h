/* Keeps apply out of a replacement that another run has under way. */
#ifndef LQ_APPLY_UNDER_WAY_H
#define LQ_APPLY_UNDER_WAY_H

#include "broker/client.h"
#include "compare/vhosts/wanted.h"

struct lq_job;

/* What a sync locks, so that the syncs of one deployment take turns. */
const char *lq_deployment_name(const struct lq_wanted *wanted,
                               struct lq_arena *arena);

/*
 * LQ_REFUSED, with a conflict and the client's `busy_lock`, if another run is
 * replacing or renaming an object of a job that was compared. Takes no lock, so
 * applies never disturb each other. Over AMQP it asks for a limited number of
 * locks, unless one of them or that of the `deployment` is held; a lock that
 * the user may not see counts as free. Also fails as the reading does.
 */
enum lq_status lq_job_check_locks(struct lq_job *job, struct lq_client *client,
                                  const char *deployment) LQ_CHECK;

#endif
