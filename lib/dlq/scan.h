/* What the letters of a queue say about their deaths, summed up. */
#ifndef LQ_DLQ_SCAN_H
#define LQ_DLQ_SCAN_H

#include "dlq/look.h"

/* Letters that died for one reason. */
struct lq_reason {
    const char *text; /* printable; "unknown": they do not say */
    size_t count;
};

struct lq_scan {
    size_t looked; /* letters */
    size_t undated;
    enum lq_age_source source; /* of the next; LQ_AGE_UNKNOWN: none has one */
    int64_t oldest_millis;     /* the earliest death, since 1970 */
    struct lq_array reasons;   /* struct lq_reason *, the most frequent first */
};

/*
 * Looks at the letters that `look` asks for, at its open session, and forgets
 * them. The status of lq_look_at(), LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_scan_run(struct lq_look *look, struct lq_scan *out) LQ_CHECK;

#endif
