/* The command prune. */
#ifndef LQ_PRUNE_PRUNE_H
#define LQ_PRUNE_PRUNE_H

#include "migrate/job.h"
#include "vhosts/earlier.h"

struct lq_prune_request {
    const struct lq_earlier *against; /* that of the options, read; or NULL */
    const char *const *only;          /* as in struct lq_prune_case */
    bool owns_vhost;
    const struct lq_steps *earlier_steps; /* as in struct lq_prune_case */
};

/*
 * Deletes what the plan, or the whole file, has left over, unless that could
 * lose a message. Fills in the job's `document`, and returns as lilyq_prune().
 */
enum lq_status lq_prune_run(struct lq_steps_job *job,
                            const struct lq_prune_request *request) LQ_CHECK;

#endif
