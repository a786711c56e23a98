/*
 * The audit: who did what to which letter, over all runs. Each line has the
 * hash of the one before it, so that a change shows.
 */
#ifndef LQ_DLQ_AUDIT_H
#define LQ_DLQ_AUDIT_H

#include "core/base/sha256.h"
#include "messages/dlq/journal.h"

#include <sys/types.h>

/* An audit that is being written, perhaps by other runs as well. */
struct lq_audit {
    struct lq_log log;
    const char *who;       /* members that all lines of the run have, as JSON */
    struct lq_array notes; /* what is not in the file yet */
    struct lq_arena arena; /* of the notes, and their lines */
    char last[LQ_SHA256_TEXT]; /* hash of the last line; "": there is none */
    off_t length;              /* of the file at that time; -1: not known */
    uint64_t sync_due;         /* at that moment of lq_now_millis() */
};

/*
 * Opens an audit, which may be new, to add what a run does. LQ_OK; LQ_INVALID
 * when the file is something else, with an error; LQ_IO with an error; or
 * LQ_NOMEM. Close it in any case.
 */
enum lq_status lq_audit_open(struct lq_audit *audit, const char *path,
                             const struct lq_run *run,
                             struct lq_diags *diags) LQ_CHECK;

void lq_audit_close(struct lq_audit *audit);

/*
 * Notes what happened, or is about to happen, to messages, counted from 0.
 * `result` is a constant: the word of `fate`, or for bodies that were only read
 * another, with LQ_FATE_WAITING. An intention takes one line, anything else one
 * line per message if lq_audit_write() gets `briefs`. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_audit_note(struct lq_audit *audit, enum lq_fate fate,
                             const char *result, size_t first,
                             size_t count) LQ_CHECK;

/*
 * Writes what was added; `briefs` are those of all letters. It is on the disk
 * within a second of further writing, or at once with `now`. LQ_OK, LQ_IO with
 * an error, or LQ_NOMEM.
 */
enum lq_status lq_audit_write(struct lq_audit *audit,
                              const struct lq_brief *briefs, bool now) LQ_CHECK;

/*
 * Writes to the journal each outcome that the audit could not be told, and that
 * the audit lacks it, and waits for the disk. A failure adds its error.
 */
void lq_audit_save_outcomes(const struct lq_audit *audit,
                            struct lq_journal *journal);

#endif
