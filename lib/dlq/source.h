/* Letters in a file: the journal of a discard or replay, or an export. */
#ifndef LQ_DLQ_SOURCE_H
#define LQ_DLQ_SOURCE_H

#include "dlq/journal.h"
#include "transfer/browse.h"

#include <stdbool.h>

struct lq_source {
    const char *path;
    const char *queue; /* the entry that all letters must be of; NULL: any */
    const char *dlq;   /* the queue that the file names instead; or NULL */
    bool is_journal;   /* `past` is that of the run that removed them */
    const char *copy;  /* the file with the messages of a replay; else NULL */
    struct lq_past past;
};

/*
 * Finds out what the file is, and whose letters it has. LQ_OK; LQ_INVALID when
 * it has no letters to give back, with an error; LQ_IO with an error; LQ_NOMEM.
 */
enum lq_status lq_source_open(struct lq_source *source, const char *path,
                              struct lq_diags *diags) LQ_CHECK;

/*
 * Takes the letters that are to be given back as if they were held: of a
 * journal, those that were deleted or may have been. `wants` is asked about
 * each by its digest; NULL: all. LQ_OK, LQ_INVALID (a line is damaged), LQ_IO
 * or LQ_NOMEM.
 */
enum lq_status lq_source_take(
    const struct lq_source *source, struct lq_browse *browse,
    enum lq_status (*wants)(void *data, const char *digest, bool *out),
    void *data) LQ_CHECK;

/*
 * Notes in a replay's journal that its messages are being restored, so that
 * resuming it does not take them for its own leftovers. Warns if it cannot.
 */
void lq_source_settle(const struct lq_source *source, struct lq_diags *diags);

#endif
