/*
 * The copy that a replay keeps of its messages, as they were in the dead-letter
 * queue. Its lines are those of an export; the journal tells by their digests
 * which of them were replayed.
 */
#ifndef LQ_DLQ_COPY_H
#define LQ_DLQ_COPY_H

#include "dlq/journal.h"

/*
 * Returns lilyq-RUN.copy in the journal's directory. Scripts find journals by
 * lilyq-replay-* or *.jsonl, so the name matches neither.
 */
const char *lq_copy_path(const char *journal, const struct lq_run *run,
                         struct lq_arena *arena);

/* A copy that is being written. Functions return as those of dlq/log.h. */
struct lq_copy_file {
    struct lq_log log;
    const char *path;
    int64_t start;         /* its size when it was opened; -1: not open */
    const char *opening;   /* the members that all lines share */
    struct lq_arena arena; /* of `pending` */
    struct lq_buffer pending;
};

/* Opens the file for appending, with mode 0600. Close it in any case. */
enum lq_status lq_copy_open(struct lq_copy_file *copy, const char *path,
                            const struct lq_run *run,
                            struct lq_diags *diags) LQ_CHECK;

/* Appends a message. `scratch` provides memory, and gets it back. */
enum lq_status lq_copy_add(struct lq_copy_file *copy,
                           const struct lq_message *message,
                           struct lq_arena *scratch) LQ_CHECK;

/*
 * Takes the status so far. Waits until all is on the disk; after a failure,
 * removes what was appended.
 */
enum lq_status lq_copy_close(struct lq_copy_file *copy,
                             enum lq_status status) LQ_CHECK;

#endif
