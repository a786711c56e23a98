/* Finds what was changed in an audit. */
#ifndef LQ_DLQ_VERIFY_H
#define LQ_DLQ_VERIFY_H

#include "core/base/diag.h"
#include "lilyq.h"

#include <stdint.h>

/* What is wrong with some lines. */
enum lq_flaw_kind {
    LQ_FLAW_BEHEADED, /* there were lines before the first */
    LQ_FLAW_CHANGED,  /* it was changed, or lines behind it were removed */
    LQ_FLAW_INSERTED, /* they were added by something else */
    LQ_FLAW_TORN      /* it is cut short, as its run died: nobody's doing */
};

/* Lines are counted from 1. */
struct lq_flaw {
    enum lq_flaw_kind kind;
    uint64_t first;
    uint64_t last;
    uint64_t witness; /* the line that shows it */
};

struct lq_verdict {
    struct lilyq_dlq_audit audit; /* zeroed unless the file was verified */
    struct lq_array flaws;        /* struct lq_flaw, in the order of lines */
};

static inline const struct lq_flaw *lq_flaw_at(const struct lq_verdict *verdict,
                                               size_t index)
{
    return lq_array_at(&verdict->flaws, index);
}

/*
 * Reads an audit. `known` is the hash of a line that must be in it; NULL: none.
 * Every line vouches for the one before it, so that nothing vouches for the
 * last one but a hash that somebody kept. LQ_OK whatever is found; LQ_INVALID
 * when `known` is no hash or the file is no audit, LQ_IO, both with an error;
 * or LQ_NOMEM.
 */
enum lq_status lq_verify(const char *path, const char *known,
                         struct lq_diags *diags,
                         struct lq_verdict *out) LQ_CHECK;

#endif
