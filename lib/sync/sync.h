/* The command sync, which runs migrate, apply and prune as one reviewed job. */
#ifndef LQ_SYNC_SYNC_H
#define LQ_SYNC_SYNC_H

#include "apply/apply.h"
#include "diff/diff.h"
#include "migrate/migrate.h"
#include "prune/prune.h"

/*
 * The request of each part, as for that command. `prune.only` chooses for all
 * parts. sync gives them their `wanted`.
 */
struct lq_sync_request {
    struct lq_diff_request diff;
    struct lq_migrate_request migrate;
    struct lq_apply_request apply;
    struct lq_prune_request prune;
};

/*
 * Lists the steps of all parts in the job's `document`, and takes them unless a
 * part refuses. `drift` gets the last comparison, which holds if the document
 * is `compared`. Returns as lilyq_sync().
 */
enum lq_status lq_sync(struct lq_steps_job *job,
                       const struct lq_sync_request *request,
                       struct lq_diff_document *drift) LQ_CHECK;

#endif
