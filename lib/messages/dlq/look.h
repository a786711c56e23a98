/* A look at the letters of one dead-letter queue, which changes none. */
#ifndef LQ_DLQ_LOOK_H
#define LQ_DLQ_LOOK_H

#include "messages/dlq/result.h"
#include "messages/dlq/routing.h"
#include "messages/format/admission.h"
#include "messages/format/letter.h"
#include "messages/format/select.h"
#include "messages/transfer/browse.h"

struct lq_look {
    /* the caller sets these, and of the session what it says; the rest is
       zeroed at first */
    struct lq_session session;
    const struct lq_logical *logical;
    struct lq_select select;
    const char *origin_header; /* for lq_origin_use_header() */

    bool bodiless;           /* keep no bodies, but their lengths */
    bool scans;              /* a look that is repeated, and may be left out */
    struct lq_count unacked; /* of a classic queue, if the caller knows them */
    size_t limit; /* letters to choose at most; 0: all that are meant */
    /* set by each look */
    const struct lq_queue_graph *graph; /* NULL: the bindings are unknown */
    struct lq_queue_info queue;
    struct lq_browse browse;
    struct lq_arena scratch;
    struct lq_array results; /* struct look_result of each chosen letter */
    size_t examined;         /* messages that were tested against `select` */
    bool incomplete;         /* others held messages, which it could not see */
    uint64_t delayed;        /* messages that the queue held back from it */
    size_t refused;          /* chosen ones that would be refused again */
};

/* What 'dlq show' and 'dlq export' ask for. */
struct lq_look_job {
    const struct lq_logical *logical;
    const struct lilyq_look_options *options;
    struct lq_filters filters;
    const char *origin_header;
    const char *check; /* LILYQ_OPTION_CHECK_DLQ */
    const char *audit; /* records a search of the bodies; may be NULL */
    const char *rescue_directory;
};

/*
 * Connects, chooses messages from the first one on, puts all of them back and
 * disconnects. Sets the `remedy` of the results and, with LQ_OK, their `look`,
 * which the arena closes. The status of lq_select_read(), lq_session_open(),
 * lq_dlq_open(), lq_browse_collect() or lq_read_audit_search().
 */
enum lq_status lq_dlq_look(struct lq_client *client,
                           const struct lq_look_job *job,
                           struct lq_dlq_results *results,
                           struct lilyq_look *out) LQ_CHECK;

/* Closes the `look` of the results, if any, and clears it and the `remedy`. */
void lq_look_forget(struct lq_dlq_results *results);

/* LQ_INVALID, with an error, if `look` is NULL or lacks needed `bodies`. */
enum lq_status lq_look_check(const struct lq_look *look, bool bodies,
                             struct lq_diags *diags) LQ_CHECK;

/*
 * Chooses messages at a session that is open, and stays so. It has the lock of
 * the queue then, if nobody else has. The caller ends with lq_browse_close().
 */
enum lq_status lq_look_at(struct lq_look *look) LQ_CHECK;

static inline size_t lq_look_count(const struct lq_look *look)
{
    return look->browse.chosen.count;
}

/* Whether the limit ended the look before the end of the queue. */
static inline bool lq_look_is_truncated(const struct lq_look *look)
{
    return look->browse.enough && look->examined < look->queue.stats.ready;
}

/*
 * Reads a chosen letter, from 0; `out` is valid until the next call. LQ_OK,
 * LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_look_read(struct lq_look *look, size_t index,
                            struct lq_letter *out) LQ_CHECK;

/* What a consumer would make of it if it were replayed. */
enum lq_admission lq_look_verdict(const struct lq_look *look, size_t index);

#endif
