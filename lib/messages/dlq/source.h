/* Letters in a file: the journal of a discard or replay, or an export. */
#ifndef LQ_DLQ_SOURCE_H
#define LQ_DLQ_SOURCE_H

#include "messages/dlq/resume.h"
#include "messages/transfer/browse.h"

#include <stdbool.h>

struct lq_source {
    const char *path;
    const char *queue; /* the entry that all letters must be of; NULL: any */
    const char *dlq;   /* the queue that the file names instead; or NULL */
    bool is_journal;   /* `past` is that of the run that removed them */
    const char *copy;  /* the file with the messages of a replay; else NULL */
    struct lq_past past;
    /* The queue that the file names, wherever its messages go; NULL: none. */
    const char *named_dlq;
    bool is_cut; /* lq_source_take() has left out an incomplete line */
};

/*
 * Finds out what the file is. Unless `*dlq` or `*entry` names where its
 * messages go, sets one of them to what the file says; an entry needs
 * `has_plan`. LQ_OK; LQ_INVALID or LQ_IO, with an error; or LQ_NOMEM.
 */
enum lq_status lq_source_open(struct lq_source *source, const char *path,
                              bool has_plan, const char **dlq,
                              const char **entry,
                              struct lq_diags *diags) LQ_CHECK;

/*
 * Takes the messages that are to be given back as if they were held: of a
 * journal, those that were deleted or may have been. With `resume`, takes only
 * those that it lists and has not moved, and adds their numbers to `noted`
 * (size_t). LQ_OK, LQ_INVALID (a line is damaged), LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_source_take(struct lq_source *source,
                              struct lq_browse *browse,
                              struct lq_resume *resume,
                              struct lq_array *noted) LQ_CHECK;

/*
 * Notes in a replay's journal that its messages are being restored, so that
 * resuming it does not take them for its own leftovers. Warns if it cannot.
 */
void lq_source_settle(const struct lq_source *source, struct lq_diags *diags);

#endif
