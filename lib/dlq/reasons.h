/* Why the messages that a dry run has chosen failed. */
#ifndef LQ_DLQ_REASONS_H
#define LQ_DLQ_REASONS_H

#include "dlq/job.h"

/* Sets the `reasons` of the job's result. LQ_OK, LQ_IO or LQ_NOMEM. */
enum lq_status lq_reasons_count(struct lq_dlq_job *job) LQ_CHECK;

#endif
