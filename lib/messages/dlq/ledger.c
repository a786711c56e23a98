#include "messages/dlq/ledger.h"

#include "messages/dlq/audit.h"

struct lq_ledger {
    struct lq_arena arena; /* of the briefs */
    struct lq_journal journal;
    struct lq_audit audit;
    struct lq_array briefs; /* struct lq_brief, of all letters */
    bool whole;
    enum lq_status status; /* the first failure */
};

static void release(struct lq_ledger *ledger)
{
    lq_log_close(&ledger->journal.log);
    lq_audit_close(&ledger->audit);
    lq_arena_free(&ledger->arena);
}

enum lq_status lq_ledger_open(const struct lq_run *run,
                              const struct lq_past *past,
                              const struct lq_ledger_files *files,
                              struct lq_diags *diags, struct lq_ledger **out)
{
    struct lq_ledger *const ledger = lq_alloc(diags->arena, sizeof(*ledger));
    enum lq_status status = LQ_OK;

    *out = NULL;
    if (!ledger) {
        return LQ_NOMEM;
    }
    ledger->journal.log.file = -1;
    ledger->whole = files->whole;
    lq_arena_init(&ledger->arena);
    lq_array_init(&ledger->briefs, sizeof(struct lq_brief));
    status = lq_audit_open(&ledger->audit, files->audit, run, diags);
    if (status == LQ_OK) {
        status = past ? lq_journal_resume(&ledger->journal, files->journal,
                                          past, diags)
                      : lq_journal_create(&ledger->journal, files->journal, run,
                                          NULL, 0, diags);
    }
    for (size_t i = 0; past && i < past->letters.count && status == LQ_OK;
         ++i) {
        const struct lq_past_letter *const letter = lq_past_letter(past, i);

        if (!lq_array_add(&ledger->briefs, &letter->brief, &ledger->arena)) {
            status = LQ_NOMEM;
        } else if (letter->unaudited) {
            status = lq_ledger_note(ledger, letter->fate, i, 1);
        }
    }
    if (status == LQ_OK) {
        *out = ledger;
    } else {
        release(ledger);
    }
    return status;
}

enum lq_status lq_ledger_add(struct lq_ledger *ledger,
                             const struct lq_letter *letter,
                             const char *destination)
{
    struct lq_brief *const brief =
        lq_array_push(&ledger->briefs, &ledger->arena);

    if (ledger->status == LQ_OK) {
        ledger->status =
            brief ? lq_brief_of(letter, &ledger->arena, brief) : LQ_NOMEM;
    }
    if (brief && ledger->status == LQ_OK) {
        brief->destination = destination;
        ledger->status = lq_journal_add(
            &ledger->journal, brief, ledger->whole ? &letter->message : NULL);
    }
    return ledger->status;
}

enum lq_status lq_ledger_note(struct lq_ledger *ledger, enum lq_fate fate,
                              size_t first, size_t count)
{
    if (ledger->status == LQ_OK) {
        ledger->status = lq_audit_note(&ledger->audit, fate, lq_fate_word(fate),
                                       first, count);
    }
    if (ledger->status == LQ_OK) {
        ledger->status = lq_journal_note(&ledger->journal, fate, first, count);
    }
    return ledger->status;
}

/*
 * The audit first: a run that dies in between records the outcome of a letter
 * twice rather than never.
 */
static enum lq_status write_both(struct lq_ledger *ledger, bool now)
{
    struct lq_journal *const journal = &ledger->journal;

    if (ledger->status != LQ_OK) {
        return ledger->status;
    }
    ledger->status = lq_audit_write(&ledger->audit, ledger->briefs.items, now);
    if (ledger->status == LQ_OK) {
        ledger->status = lq_log_sync(&journal->log);
    } else if (ledger->status == LQ_IO) {
        /* The journal keeps the outcomes that the audit could not be told, but
           no intention: the run stops, and nothing comes of it. */
        journal->log.pending.length = 0;
        lq_audit_save_outcomes(&ledger->audit, journal);
    }
    return ledger->status;
}

enum lq_status lq_ledger_sync(struct lq_ledger *ledger)
{
    return write_both(ledger, false);
}

enum lq_status lq_ledger_settle(struct lq_ledger *ledger)
{
    if (ledger->status == LQ_OK) {
        ledger->status = lq_journal_note(&ledger->journal, LQ_FATE_SETTLED, 0,
                                         ledger->briefs.count);
    }
    return ledger->status;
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
