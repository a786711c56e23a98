/* Finds the letters of an earlier run again, by their digests. */
#ifndef LQ_DLQ_RESUME_H
#define LQ_DLQ_RESUME_H

#include "core/base/map.h"
#include "messages/dlq/journal.h"
#include "messages/transfer/queue.h"

#include <stdbool.h>
#include <stddef.h>

struct lq_resume {
    struct lq_past past;
    size_t recorded; /* its first messages, which the journal lists; the rest
                        are only selected */
    struct lq_map first; /* by digest, the first letter not found again: a link
                            in `links` */
    struct lq_twin *links;
};

/*
 * Reads the journal of a run on that entry which did the same. As
 * lq_journal_read(); LQ_INVALID, with an error, also when it did something
 * else.
 */
enum lq_status lq_resume_open(struct lq_resume *resume, const char *path,
                              const struct lq_run *run,
                              struct lq_diags *diags) LQ_CHECK;

/*
 * The same for a selection, whose journal is `path`, or NULL before its first
 * run.
 */
enum lq_status lq_resume_select(struct lq_resume *resume, const char *path,
                                const struct lq_past *selected,
                                struct lq_diags *diags) LQ_CHECK;

/* Prepares lq_resume_find() for a `past` of the caller. LQ_OK or LQ_NOMEM. */
enum lq_status lq_resume_index(struct lq_resume *resume,
                               struct lq_arena *arena) LQ_CHECK;

/* LQ_INVALID, with an error, if the file is for another command or queue. */
enum lq_status lq_resume_check_run(const struct lq_past *past,
                                   const struct lq_run *run, const char *path,
                                   struct lq_diags *diags) LQ_CHECK;

/*
 * Finds which letter of the earlier run has that digest; each only once. Of
 * those that are alike, the ones that were not moved come first: moving one
 * twice is better than losing it. False: it was not among them, or there are no
 * more.
 */
bool lq_resume_find(struct lq_resume *resume, const char *digest, size_t *out);

/* Whether the earlier run may have acknowledged that message. */
bool lq_resume_may_be_gone(const struct lq_resume *resume, size_t letter);

/* Whether it surely has, so that a message with its digest is another one. */
bool lq_resume_is_gone(const struct lq_resume *resume, size_t letter);

/* Whether the journal lists the message, and no run has finished with it. */
bool lq_resume_is_open(const struct lq_resume *resume, size_t letter);

/* Counts the messages of the journal that pass a test, such as those above. */
size_t lq_resume_count(const struct lq_resume *resume,
                       bool (*test)(const struct lq_resume *, size_t));

/* Whether the audit lacks an outcome that the journal has. */
bool lq_resume_is_unaudited(const struct lq_resume *resume);

/*
 * Checks that the session is in the virtual host of the earlier run. Then waits
 * until its queue has the letters that this run left there, if it took any: a
 * broker puts back what a process held a moment after that has died, and a
 * quorum queue looks empty until it has recovered from the death of its broker,
 * for which it gets 15 s. Until then, it may also count the consumer of the
 * dead run, with the messages that this held. LQ_OK; LQ_REFUSED, with an error,
 * when it is another virtual host or the queue still looks empty; otherwise as
 * lq_queue_stats_read().
 */
enum lq_status lq_resume_await(const struct lq_resume *resume,
                               struct lq_session *session,
                               struct lq_queue_info *queue) LQ_CHECK;

/* Whether that letter is known to be where it was to go. */
static inline bool lq_resume_is_moved(const struct lq_resume *resume,
                                      size_t letter)
{
    return letter < resume->recorded &&
           lq_past_letter(&resume->past, letter)->fate == LQ_FATE_CONFIRMED;
}

#endif
