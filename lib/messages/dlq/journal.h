/*
 * The journal of a run: the letters that it acts on, and what happened to each.
 * With it, the run can be finished, and what it deleted can be restored.
 */
#ifndef LQ_DLQ_JOURNAL_H
#define LQ_DLQ_JOURNAL_H

#include "messages/dlq/fate.h"
#include "messages/dlq/log.h"
#include "messages/format/line.h"

/* What a run does, and where. */
struct lq_run {
    const char *id;    /* a UUID */
    const char *verb;  /* "replay", "discard" or "restore" */
    const char *queue; /* the entry; NULL: the dead-letter queue has none */
    const char *dead_letter_queue;
    const char
        *exchange; /* where its letters go; NULL: nowhere, or it varies */
    const char *routing_key;
    const char *broker; /* "host:5672" */
    const char *vhost;
    const char *broker_user; /* NULL: the user of the client's certificate */
    size_t length; /* of the dead-letter queue before the run; 0: unknown */
};

/*
 * A journal that is being written. Letters are counted from 0. The caller syncs
 * and closes its `log`.
 */
struct lq_journal {
    struct lq_log log;
    size_t letters;
};

/*
 * Begins the journal of a run in a new file; with `options`, whose reference it
 * takes, a selection of so many `messages`. LQ_OK, LQ_IO with an error (the
 * file is there already, for one), or LQ_NOMEM. Close it in any case.
 */
enum lq_status lq_journal_create(struct lq_journal *journal, const char *path,
                                 const struct lq_run *run, json_t *options,
                                 size_t messages,
                                 struct lq_diags *diags) LQ_CHECK;

/*
 * Adds the next letter, and with `whole` all of it. LQ_OK, LQ_IO with an error,
 * or LQ_NOMEM.
 */
enum lq_status lq_journal_add(struct lq_journal *journal,
                              const struct lq_brief *brief,
                              const struct lq_message *whole) LQ_CHECK;

/* Notes what happened, or is about to happen, to letters. The same returns. */
enum lq_status lq_journal_note(struct lq_journal *journal, enum lq_fate fate,
                               size_t first, size_t count) LQ_CHECK;

/* The word of a fate: "intended", "confirmed", ... A constant. */
const char *lq_fate_word(enum lq_fate fate);

/* A letter of an earlier run. */
struct lq_past_letter {
    struct lq_brief brief;
    enum lq_fate fate;
    bool unaudited; /* the audit could not be told of the fate */
    bool settled;   /* confirmed, and its acknowledgement has arrived */
};

/* An earlier run, as its journal tells it. */
struct lq_past {
    struct lq_run run;
    bool is_selection;
    const json_t *header;    /* the first line */
    struct lq_array letters; /* struct lq_past_letter */
    uint64_t end; /* of the complete lines, in bytes: the run died while it
                     wrote the next one */
};

/*
 * Reads a journal or a saved selection, but not the messages in it. LQ_OK;
 * LQ_INVALID, with an error, when the file is no journal or is damaged; LQ_IO
 * with an error; LQ_NOMEM.
 */
enum lq_status lq_journal_read(const char *path, bool is_selection,
                               struct lq_diags *diags,
                               struct lq_past *out) LQ_CHECK;

static inline const struct lq_past_letter *
lq_past_letter(const struct lq_past *past, size_t index)
{
    return lq_array_at(&past->letters, index);
}

/* Goes on with a journal that was read. As lq_journal_create(). */
enum lq_status lq_journal_resume(struct lq_journal *journal, const char *path,
                                 const struct lq_past *past,
                                 struct lq_diags *diags) LQ_CHECK;

#endif
