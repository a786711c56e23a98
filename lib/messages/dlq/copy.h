/*
 * The copy that a replay keeps of its messages, as they were in the dead-letter
 * queue. Its lines are those of an export; the journal tells by their digests
 * which of them were replayed.
 */
#ifndef LQ_DLQ_COPY_H
#define LQ_DLQ_COPY_H

#include "messages/dlq/job.h"

/*
 * Returns lilyq-RUN.copy in the journal's directory. Scripts find journals by
 * lilyq-replay-* or *.jsonl, so the name matches neither.
 */
const char *lq_copy_path(const char *journal, const struct lq_run *run,
                         struct lq_arena *arena);

/*
 * Appends the messages of the job's tasks to that file, which has mode 0600,
 * but for those that an earlier run has written. Waits until they are on the
 * disk; after a failure, removes what was appended. As the functions of
 * dlq/log.h.
 */
enum lq_status lq_copy_write(struct lq_dlq_job *job, const char *path) LQ_CHECK;

#endif
