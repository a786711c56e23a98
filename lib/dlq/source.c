#include "dlq/source.h"

#include "base/text.h"
#include "dlq/copy.h"
#include "dlq/resume.h"
#include "letter/digest.h"
#include "letter/line.h"
#include "json/parse.h"
#include "json/value.h"

#include <string.h>
#include <unistd.h>

#define JOURNAL_FORMAT "lilyq-journal"
/* How lilyq begins a journal; also identifies a damaged header. */
#define JOURNAL "{\"format\":\"" JOURNAL_FORMAT "\""

/* A file of letters that is being read. */
struct source_reading {
    const struct lq_source *source;
    struct lq_browse *browse;
    enum lq_status (*wants)(void *data, const char *digest, bool *out);
    void *data;
    struct lq_log_lines lines;
    struct lq_arena scratch; /* of one line */
    size_t letters;          /* so far */
    /* For the copy of a replay. */
    struct lq_resume listed; /* the journal's messages, by digest */
    size_t uncopied;  /* replayed messages that it has not shown so far */
    unsigned damaged; /* its first line that cannot be read; or 0 */
};

/* Finds the entry or the queue that a line of an export names. */
static enum lq_status find_entry(const struct lq_log_lines *lines,
                                 struct lq_source *source)
{
    const struct lq_bytes text = {(const uint8_t *)lines->text, lines->length};
    struct lq_arena *const arena = lines->diags->arena;
    struct lq_arena scratch;
    struct lq_diags unheard;
    struct lq_letter_line line;
    enum lq_status status = LQ_OK;

    lq_arena_init(&scratch);
    lq_diags_init(&unheard, &scratch);
    status = lq_line_read(text, NULL, &unheard, &line);
    if (status == LQ_INVALID && lines->whole && unheard.items.count > 0) {
        const struct lq_place place = {.file = lines->shown,
                                       .line = (unsigned)lines->number};

        lq_error(lines->diags, &place, "%s", lq_diags_at(&unheard, 0)->text);
    } else if (status == LQ_INVALID) {
        status = LQ_OK; /* an incomplete line is reported when it is skipped */
    } else if (status == LQ_OK && *line.queue) {
        source->queue = lq_strdup(arena, line.queue);
    } else if (status == LQ_OK && *line.dead_letter_queue) {
        source->dlq = lq_strdup(arena, line.dead_letter_queue);
    }
    lq_arena_free(&scratch);
    return lq_arena_status(arena, status);
}

/* Whether a line is the header of a journal, in any order of its members. */
static bool is_journal_header(const struct lq_log_lines *lines)
{
    const json_t *const header =
        strstr(lines->text, JOURNAL_FORMAT)
            ? lq_json_try(lines->text, lines->length, 0, lines->diags->arena)
            : NULL;

    return lq_str_equal(lq_json_get_text(header, "format", ""), JOURNAL_FORMAT);
}

static enum lq_status look_at_first_line(struct lq_source *source,
                                         struct lq_diags *diags)
{
    struct lq_log_lines lines;
    bool more = false;
    enum lq_status status = lq_log_lines_open(&lines, source->path, diags);

    /* a second reading would miss what the first has buffered */
    if (status == LQ_OK && fseek(lines.file, 0, SEEK_SET) != 0) {
        status = lq_error(diags, NULL,
                          "'%s' must be a file, not a pipe: it is read twice",
                          lines.shown);
    }
    if (status == LQ_OK) {
        status = lq_log_records_next(&lines, &more);
    }
    source->is_journal =
        more && (strncmp(lines.text, JOURNAL, strlen(JOURNAL)) == 0 ||
                 is_journal_header(&lines));
    if (status == LQ_OK && more && !source->is_journal) {
        status = find_entry(&lines, source);
    }
    lq_log_lines_close(&lines);
    return status;
}

static enum lq_status find_copy(struct lq_source *source,
                                struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;

    source->copy = lq_copy_path(source->path, &source->past.run, arena);
    return access(source->copy, F_OK) == 0
               ? LQ_OK
               : lq_error(
                     diags, NULL,
                     "'%s' is the journal of a replay, and its copy '%s' is "
                     "not there",
                     lq_printable(arena, source->path, strlen(source->path)),
                     lq_printable(arena, source->copy, strlen(source->copy)));
}

enum lq_status lq_source_open(struct lq_source *source, const char *path,
                              struct lq_diags *diags)
{
    enum lq_status status = LQ_OK;

    source->path = path;
    source->queue = NULL;
    source->dlq = NULL;
    source->copy = NULL;
    status = look_at_first_line(source, diags);
    if (status != LQ_OK || !source->is_journal) {
        return status;
    }
    status = lq_journal_read(path, diags, &source->past);
    source->queue = source->past.run.queue;
    source->dlq = source->queue ? NULL : source->past.run.dead_letter_queue;
    if (status == LQ_OK && lq_str_equal(source->past.run.verb, "replay")) {
        return find_copy(source, diags);
    }
    return status == LQ_OK && !lq_str_equal(source->past.run.verb, "discard")
               ? lq_error(diags, NULL,
                          "'%s' is the journal of a %s, which deleted nothing",
                          lq_printable(diags->arena, path, strlen(path)),
                          source->past.run.verb)
               : status;
}

/* Whether the letter may no longer be in its queue. */
static bool is_gone(const struct lq_source *source, size_t letter)
{
    const enum lq_fate fate = letter < source->past.letters.count
                                  ? lq_past_letter(&source->past, letter)->fate
                                  : LQ_FATE_WAITING;

    return !source->is_journal || fate == LQ_FATE_CONFIRMED ||
           fate == LQ_FATE_INTENDED || fate == LQ_FATE_DOUBTFUL;
}

/* Whether the next message of the file is one to give back. */
static bool is_next_gone(struct source_reading *reading, const char *digest)
{
    size_t noted = 0;

    if (!reading->source->copy) {
        return is_gone(reading->source, reading->letters++);
    }
    if (!lq_resume_find(&reading->listed, digest, &noted) ||
        !is_gone(reading->source, noted)) {
        return false;
    }
    --reading->uncopied;
    return true;
}

static enum lq_status keep(struct source_reading *reading,
                           const struct lq_letter_line *line)
{
    struct lq_browse *const browse = reading->browse;
    struct lq_held *held = NULL;
    char computed[LQ_SHA256_TEXT];
    const char *const digest =
        *line->brief.digest ? line->brief.digest : computed;
    enum lq_status status =
        digest == computed
            ? lq_digest(&line->message, &reading->scratch, computed)
            : LQ_OK;
    bool wanted = status == LQ_OK && is_next_gone(reading, digest);

    if (wanted && reading->wants) {
        status = reading->wants(reading->data, digest, &wanted);
    }
    if (status != LQ_OK || !wanted) {
        return status;
    }
    held = lq_array_push(&browse->chosen, browse->session->diags->arena);
    return held ? lq_spill_add(&browse->spill, &line->message, &held->at)
                : LQ_NOMEM;
}

/* The letters of a journal are all of one entry, which it names once. */
static bool is_stray(const struct source_reading *reading,
                     const struct lq_letter_line *line)
{
    const struct lq_source *const source = reading->source;

    return !source->is_journal && source->queue &&
           !lq_str_equal(line->queue, source->queue);
}

/* Reads a line; what is wrong with it goes where all errors go. */
static enum lq_status take_line(struct source_reading *reading)
{
    struct lq_diags *const diags = reading->browse->session->diags;
    const struct lq_place place = {.file = reading->lines.shown,
                                   .line = (unsigned)reading->lines.number};
    const struct lq_bytes text = {(const uint8_t *)reading->lines.text,
                                  reading->lines.length};
    struct lq_diags own;
    struct lq_letter_line line;
    enum lq_status status = LQ_OK;

    lq_diags_init(&own, &reading->scratch);
    status = lq_line_read(text, &place, &own, &line);
    if (status == LQ_INVALID && reading->source->copy) {
        /* a killed run leaves half a line, which the next one writes again */
        reading->damaged = reading->damaged ? reading->damaged : place.line;
        line.has_message = false;
        status = LQ_OK;
    } else if (status == LQ_INVALID && own.items.count > 0) {
        status = lq_error(diags, &place, "%s", lq_diags_at(&own, 0)->text);
    }
    if (status == LQ_OK && line.has_message && is_stray(reading, &line)) {
        status = lq_error(diags, &place,
                          "the message is not of the same entry as the first: "
                          "name the entry for all of them with '--queue'");
    } else if (status == LQ_OK && line.has_message && reading->source->dlq &&
               !reading->source->is_journal &&
               !lq_str_equal(line.dead_letter_queue, reading->source->dlq)) {
        status = lq_error(diags, &place,
                          "the message is not from the same queue as the "
                          "first: name the queue for all of them with '--dlq'");
    } else if (status == LQ_OK && line.has_message) {
        status = keep(reading, &line);
    }
    lq_arena_free(&reading->scratch);
    return status;
}

/* Letters may go to another virtual host, but nobody should do that unawares.
 */
static void check_vhost(const struct lq_source *source,
                        const struct lq_session *session)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const from = source->is_journal ? source->past.run.vhost : NULL;
    const char *const to = session->connection.vhost;

    if (from && !lq_str_equal(from, to)) {
        lq_warning(session->diags, NULL,
                   "'%s' has messages of vhost '%s', which go to vhost '%s'",
                   lq_printable(arena, source->path, strlen(source->path)),
                   lq_printable(arena, from, strlen(from)),
                   lq_printable(arena, to, strlen(to)));
    }
}

static enum lq_status open_lines(struct source_reading *reading,
                                 struct lq_diags *diags)
{
    const struct lq_source *const source = reading->source;
    const enum lq_status status = lq_log_lines_open(
        &reading->lines, source->copy ? source->copy : source->path, diags);

    if (status != LQ_OK || !source->copy) {
        return status;
    }
    for (size_t i = 0; i < source->past.letters.count; ++i) {
        reading->uncopied += is_gone(source, i);
    }
    /* with none `recorded`, identical messages are found in their order */
    reading->listed.past = source->past;
    return lq_resume_index(&reading->listed, diags->arena);
}

static enum lq_status check_copy(const struct source_reading *reading,
                                 struct lq_diags *diags)
{
    const struct lq_place place = {.file = reading->lines.shown,
                                   .line = reading->damaged};
    const char *const lacking =
        lq_counted(diags->arena, reading->uncopied, "replayed message");

    if (reading->uncopied > 0) {
        return lq_error(
            diags, &place,
            "the copy lacks %s; to restore all that it has, %sname it in place "
            "of the journal, and do not resume that replay afterwards",
            lacking, reading->damaged ? "delete this damaged line and " : "");
    }
    if (reading->browse->chosen.count > 0) {
        lq_warning(
            diags, NULL,
            "these messages were replayed: restoring makes duplicates of those "
            "that a consumer has handled, or that are still in a queue");
    }
    return LQ_OK;
}

/* A discard that was cut short may not have deleted its last messages. */
static void warn_of_doubts(const struct lq_source *source,
                           struct lq_diags *diags)
{
    size_t doubtful = 0;

    for (size_t i = 0; i < source->past.letters.count; ++i) {
        doubtful += is_gone(source, i) &&
                    lq_past_letter(&source->past, i)->fate != LQ_FATE_CONFIRMED;
    }
    if (doubtful > 0) {
        lq_warning(diags, NULL,
                   "the discard left %s in doubt: restoring makes duplicates "
                   "of those that are still in the queue",
                   lq_counted(diags->arena, doubtful, "message"));
    }
}

enum lq_status lq_source_take(
    const struct lq_source *source, struct lq_browse *browse,
    enum lq_status (*wants)(void *data, const char *digest, bool *out),
    void *data)
{
    struct source_reading reading = {
        .source = source, .browse = browse, .wants = wants, .data = data};
    enum lq_status status = LQ_OK;
    bool more = true;

    check_vhost(source, browse->session);
    lq_array_init(&browse->chosen, sizeof(struct lq_held));
    browse->spill.diags = browse->session->diags;
    lq_arena_init(&reading.scratch);
    status = open_lines(&reading, browse->session->diags);
    while (status == LQ_OK && more) {
        status = lq_log_records_next(&reading.lines, &more);
        /* a run may have died within the last line */
        if (status == LQ_OK && more && reading.lines.whole) {
            status = take_line(&reading);
        } else if (status == LQ_OK && more && !source->is_journal) {
            const struct lq_place place = {.file = reading.lines.shown,
                                           .line =
                                               (unsigned)reading.lines.number};

            lq_warning(browse->session->diags, &place,
                       "the line is incomplete, and is left out");
        }
    }
    if (status == LQ_OK && source->copy) {
        status = check_copy(&reading, browse->session->diags);
    } else if (status == LQ_OK && source->is_journal) {
        warn_of_doubts(source, browse->session->diags);
    }
    lq_log_lines_close(&reading.lines);
    lq_arena_free(&reading.scratch);
    return status;
}

void lq_source_settle(const struct lq_source *source, struct lq_diags *diags)
{
    struct lq_diags ignored;
    struct lq_past past;
    struct lq_journal journal = {.log.file = -1};

    lq_diags_init(&ignored, diags->arena);
    /* read again: the replay may have gone on until this run got the lock */
    if (lq_journal_read(source->path, &ignored, &past) != LQ_OK ||
        lq_journal_resume(&journal, source->path, &past, &ignored) != LQ_OK ||
        lq_journal_note(&journal, LQ_FATE_SETTLED, 0, journal.letters) !=
            LQ_OK ||
        lq_journal_sync(&journal) != LQ_OK) {
        lq_warning(
            diags, NULL,
            "cannot write '%s': do not resume that replay, which would remove "
            "the restored messages",
            lq_printable(diags->arena, source->path, strlen(source->path)));
    }
    lq_journal_close(&journal);
}
