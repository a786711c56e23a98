/* Deletes dead letters that are written down whole. */
#ifndef LQ_DLQ_DISCARD_H
#define LQ_DLQ_DISCARD_H

#include "messages/dlq/job.h"

/*
 * Deletes the messages of the job's tasks, by an acknowledgement for each:
 * never a purge. Sets `done`, `doubtful` and `stop` of its report. LQ_OK;
 * LQ_REFUSED when `stop` says why not; LQ_LOST; LQ_IO; LQ_NOMEM.
 */
enum lq_status lq_discard_run(struct lq_dlq_job *job) LQ_CHECK;

#endif
