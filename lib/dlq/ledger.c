#include "dlq/ledger.h"

#include "dlq/audit.h"

#include <stdlib.h>

struct lq_ledger {
    struct lq_arena arena; /* of the briefs */
    struct lq_journal journal;
    struct lq_audit audit;
    struct lq_array briefs; /* struct lq_brief, of all letters */
    bool whole;
    enum lq_status status; /* the first failure */
};

static struct lq_ledger *allocate(bool whole)
{
    struct lq_ledger *const ledger = calloc(1, sizeof(*ledger));

    if (ledger) {
        ledger->journal.log.file = -1;
        ledger->audit.log.file = -1;
        ledger->whole = whole;
        lq_arena_init(&ledger->arena);
        lq_arena_init(&ledger->journal.arena);
        lq_arena_init(&ledger->audit.arena);
        lq_array_init(&ledger->briefs, sizeof(struct lq_brief));
    }
    return ledger;
}

static void release(struct lq_ledger *ledger)
{
    lq_journal_close(&ledger->journal);
    lq_audit_close(&ledger->audit);
    lq_arena_free(&ledger->arena);
    free(ledger);
}

/* A ledger that was opened, or NULL when that failed. */
static struct lq_ledger *settle(struct lq_ledger *ledger, enum lq_status status)
{
    if (ledger && status != LQ_OK) {
        release(ledger);
        return NULL;
    }
    return ledger;
}

/* Keeps the first failure. */
static enum lq_status keep(struct lq_ledger *ledger, enum lq_status status)
{
    if (ledger->status == LQ_OK) {
        ledger->status = status;
    }
    return ledger->status;
}

/* Takes over the letters of an earlier run. */
static enum lq_status take_past(struct lq_ledger *ledger,
                                const struct lq_past *past)
{
    for (size_t i = 0; i < past->letters.count; ++i) {
        struct lq_brief *const brief =
            lq_array_push(&ledger->briefs, &ledger->arena);

        if (!brief) {
            return LQ_NOMEM;
        }
        *brief = lq_past_letter(past, i)->brief;
    }
    return LQ_OK;
}

/* `past` is NULL for a new run. */
static enum lq_status start(struct lq_ledger *ledger, const struct lq_run *run,
                            const struct lq_ledger_files *files,
                            const struct lq_past *past, struct lq_diags *diags)
{
    enum lq_status status =
        lq_audit_open(&ledger->audit, files->audit, run, diags);

    if (status == LQ_OK && past) {
        status = take_past(ledger, past);
    }
    if (status != LQ_OK) {
        return status;
    }
    return past ? lq_journal_resume(&ledger->journal, files->journal, past,
                                    diags)
                : lq_journal_create(&ledger->journal, files->journal, run,
                                    diags);
}

enum lq_status lq_ledger_open(const struct lq_run *run,
                              const struct lq_ledger_files *files,
                              struct lq_diags *diags, struct lq_ledger **out)
{
    struct lq_ledger *const ledger = allocate(files->whole);
    const enum lq_status status =
        ledger ? start(ledger, run, files, NULL, diags) : LQ_NOMEM;

    *out = settle(ledger, status);
    return status;
}

enum lq_status lq_ledger_resume(const struct lq_past *past,
                                const struct lq_ledger_files *files,
                                struct lq_diags *diags, struct lq_ledger **out)
{
    struct lq_ledger *const ledger = allocate(files->whole);
    const enum lq_status status =
        ledger ? start(ledger, &past->run, files, past, diags) : LQ_NOMEM;

    *out = settle(ledger, status);
    return status;
}

enum lq_status lq_ledger_add(struct lq_ledger *ledger,
                             const struct lq_letter *letter,
                             const char *destination)
{
    struct lq_brief *const brief =
        lq_array_push(&ledger->briefs, &ledger->arena);
    enum lq_status status = keep(ledger, brief ? LQ_OK : LQ_NOMEM);

    if (status == LQ_OK) {
        status = keep(ledger, lq_brief_of(letter, &ledger->arena, brief));
        brief->destination = destination;
    }
    if (status == LQ_OK) {
        status = keep(ledger,
                      lq_journal_add(&ledger->journal, brief,
                                     ledger->whole ? &letter->message : NULL));
    }
    return status;
}

enum lq_status lq_ledger_note(struct lq_ledger *ledger, enum lq_fate fate,
                              size_t first, size_t count)
{
    if (ledger->status == LQ_OK) {
        (void)keep(ledger, lq_audit_note(&ledger->audit, fate, first, count));
    }
    if (ledger->status == LQ_OK) {
        (void)keep(ledger,
                   lq_journal_note(&ledger->journal, fate, first, count));
    }
    return ledger->status;
}

/*
 * Keeps the outcomes that the audit could not be told in the journal, but no
 * intention: the run stops, and nothing comes of it.
 */
static void save_outcomes(struct lq_ledger *ledger)
{
    lq_journal_forget(&ledger->journal);
    if (lq_audit_save_outcomes(&ledger->audit, &ledger->journal) == LQ_OK) {
        (void)keep(ledger, lq_journal_sync(&ledger->journal));
    }
}

/*
 * The audit first: a run that dies in between records the outcome of a letter
 * twice rather than never.
 */
static enum lq_status write_both(struct lq_ledger *ledger, bool now)
{
    if (ledger->status == LQ_OK) {
        (void)keep(ledger,
                   lq_audit_write(&ledger->audit, ledger->briefs.items, now));
        if (ledger->status == LQ_IO) {
            save_outcomes(ledger);
        }
    }
    if (ledger->status == LQ_OK) {
        (void)keep(ledger, lq_journal_sync(&ledger->journal));
    }
    return ledger->status;
}

enum lq_status lq_ledger_sync(struct lq_ledger *ledger)
{
    return write_both(ledger, false);
}

enum lq_status lq_ledger_settle(struct lq_ledger *ledger)
{
    return ledger->status == LQ_OK
               ? keep(ledger, lq_journal_note(&ledger->journal, LQ_FATE_SETTLED,
                                              0, ledger->briefs.count))
               : ledger->status;
}

const struct lq_brief *lq_ledger_brief(const struct lq_ledger *ledger,
                                       size_t letter)
{
    return (const struct lq_brief *)ledger->briefs.items + letter;
}

enum lq_status lq_ledger_close(struct lq_ledger *ledger)
{
    enum lq_status status = LQ_OK;

    if (ledger) {
        status = write_both(ledger, true);
        release(ledger);
    }
    return status;
}
