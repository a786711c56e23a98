/*
 * A saved selection: the messages, destinations and options of a dry run. The
 * file never changes. What has been done with it is in the journal of its run,
 * which lies beside it.
 */
#ifndef LQ_DLQ_SELECTION_H
#define LQ_DLQ_SELECTION_H

#include "messages/dlq/job.h"

/*
 * Writes the chosen messages to `job->save_selection`, replacing an earlier
 * selection and no other file. LQ_OK; LQ_INVALID or LQ_IO, with an error; or
 * LQ_NOMEM.
 */
enum lq_status lq_selection_save(struct lq_dlq_job *job) LQ_CHECK;

/*
 * Reads `job->selection` into `job->selected`, and sets the saved options that
 * the job leaves unset. The same returns; LQ_INVALID too if the file is for
 * another command or queue, or an option would change what is published.
 */
enum lq_status lq_selection_load(struct lq_dlq_job *job) LQ_CHECK;

/* Refuses unless one of the session's URLs names the selection's broker. */
enum lq_status lq_selection_check_broker(struct lq_dlq_job *job) LQ_CHECK;

#endif
