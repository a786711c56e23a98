/* The files of a run: where they are, and what they get before it acts. */
#ifndef LQ_DLQ_RECORD_H
#define LQ_DLQ_RECORD_H

#include "messages/dlq/job.h"

/*
 * Names the journal and the audit. For a selection, also reads what earlier
 * runs have done with it, so the queue must be locked. As lq_resume_open().
 */
enum lq_status lq_record_find(struct lq_dlq_job *job) LQ_CHECK;

/*
 * Lists the tasks, and writes the chosen messages to the copy and the journal.
 * As lq_ledger_open().
 */
enum lq_status lq_record_begin(struct lq_dlq_job *job) LQ_CHECK;

/* Reads a chosen message, and sends a heartbeat. As lq_browse_read(). */
enum lq_status lq_record_read(struct lq_dlq_job *job, size_t index,
                              struct lq_letter *out) LQ_CHECK;

/* The `destination` of a chosen message, as in struct lq_brief. */
const char *lq_record_destination(const struct lq_dlq_job *job, size_t index);

#endif
