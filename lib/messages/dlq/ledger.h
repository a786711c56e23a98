/* What a run writes down before it acts: its journal and the audit. */
#ifndef LQ_DLQ_LEDGER_H
#define LQ_DLQ_LEDGER_H

#include "messages/dlq/journal.h"
#include "messages/format/letter.h"

struct lq_ledger;

/* The files of the record. */
struct lq_ledger_files {
    const char *journal; /* a new file, unless a run is resumed */
    const char *audit;   /* may be there, with other runs in it */
    bool whole; /* the journal has complete letters, so that a discard can be
                   undone */
};

/*
 * Opens both, and finds out whether they can be written. `past` is NULL
 * for a new run; of one that goes on, the outcomes that the audit lacks are
 * noted once more. It and `run` must live as long as the ledger, which is in
 * the arena of `diags`. LQ_OK; LQ_INVALID when the audit is another file;
 * LQ_IO; each with an error; or LQ_NOMEM.
 *
 * Once a function of the ledger has failed, all later calls fail too: the run
 * must stop.
 */
enum lq_status lq_ledger_open(const struct lq_run *run,
                              const struct lq_past *past,
                              const struct lq_ledger_files *files,
                              struct lq_diags *diags,
                              struct lq_ledger **out) LQ_CHECK;

/*
 * Adds a letter that the run will act on; `destination`, as in struct lq_brief,
 * is borrowed. LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_ledger_add(struct lq_ledger *ledger,
                             const struct lq_letter *letter,
                             const char *destination) LQ_CHECK;

/*
 * Notes what happened, or is about to happen, to `count` letters from `first`
 * on, counted from 0. It holds once lq_ledger_sync() has returned. The same
 * returns.
 */
enum lq_status lq_ledger_note(struct lq_ledger *ledger, enum lq_fate fate,
                              size_t first, size_t count) LQ_CHECK;

/*
 * Writes what was noted into both files, and waits until the journal is on the
 * disk; the audit is within a second. The same returns.
 */
enum lq_status lq_ledger_sync(struct lq_ledger *ledger) LQ_CHECK;

/* Notes LQ_FATE_SETTLED, in the journal only. The same returns. */
enum lq_status lq_ledger_settle(struct lq_ledger *ledger) LQ_CHECK;

/*
 * Writes what was noted, waits until both are on the disk, and closes them. The
 * same returns; NULL is fine.
 */
enum lq_status lq_ledger_close(struct lq_ledger *ledger) LQ_CHECK;

#endif
