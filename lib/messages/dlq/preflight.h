/*
 * Reasons not to replay, discard or restore, found before anything changes.
 * Each is an error in the session's diags, with the option that lifts it.
 * Functions return as those of transfer/session.h.
 */
#ifndef LQ_DLQ_PREFLIGHT_H
#define LQ_DLQ_PREFLIGHT_H

#include "messages/dlq/job.h"

/*
 * Checks what can be known without reading the queue. Where a read costs
 * nothing and may show further obstacles, it leaves all to lq_preflight().
 */
enum lq_status lq_preflight_unread(struct lq_dlq_job *job) LQ_CHECK;

/* Whether the job is known to choose every message of its queue. */
bool lq_preflight_takes_all(const struct lq_dlq_job *job);

/* Checks the chosen messages and their targets. */
enum lq_status lq_preflight(struct lq_dlq_job *job) LQ_CHECK;

#endif
