/* What the letters of a queue say about their deaths, summed up. */
#ifndef LQ_DLQ_SCAN_H
#define LQ_DLQ_SCAN_H

#include "messages/dlq/look.h"

struct lq_scan {
    size_t looked; /* letters */
    size_t undated;
    enum lq_age_source source; /* of the next; LQ_AGE_UNKNOWN: none has one */
    int64_t oldest_millis;     /* the earliest death, since 1970 */
    bool incomplete;           /* others held messages, or the read failed */
    const char *refusal; /* why the queue was not read, printable; or NULL */
    /* Sorted and printable; "unknown": the messages do not say. */
    struct lq_histogram reasons;
};

struct lq_stock_list;

/*
 * Gives each row that has messages its `scan`. Of `look`, the caller sets the
 * limit, and what lq_session_open() needs; the session is closed again. A queue
 * that is refused, or whose read fails, does not stop the others; with
 * `partial`, a refusal is only a warning. The status of lq_look_at()
 * otherwise.
 */
enum lq_status lq_scan_all(struct lq_look *look, struct lq_stock_list *list,
                           bool partial) LQ_CHECK;

#endif
