#include "messages/dlq/source.h"

#include "core/base/file.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/json/value.h"
#include "messages/dlq/copy.h"
#include "messages/dlq/resume.h"
#include "messages/format/digest.h"
#include "messages/format/line.h"

#include <string.h>
#include <unistd.h>

#define JOURNAL_FORMAT "lilyq-journal"
/* How lilyq begins a journal; also identifies a damaged header. */
#define JOURNAL "{\"format\":\"" JOURNAL_FORMAT "\""

/* A file of messages that is being read. */
struct source_reading {
    const struct lq_source *source;
    struct lq_browse *browse;
    struct lq_resume *resume; /* with the next, as for lq_source_take() */
    struct lq_array *noted;
    struct lq_log_lines lines;
    size_t letters; /* so far */
    /* For the copy of a replay. */
    struct lq_resume listed; /* the journal's messages, by digest */
    size_t uncopied;  /* replayed messages that it has not shown so far */
    unsigned damaged; /* its first line that cannot be read; or 0 */
};

/* Whether a line is the header of a journal, in any order of its members. */
static bool is_journal_header(const struct lq_log_lines *lines)
{
    const json_t *const header =
        strstr(lines->text, JOURNAL_FORMAT)
            ? lq_json_try(lines->text, lines->length, 0, lines->diags->arena)
            : NULL;

    return lq_has_prefix(lines->text, JOURNAL) ||
           lq_json_text_is(header, "format", JOURNAL_FORMAT);
}

/* Tells a journal from an export, and finds the entry or queue of an export. */
static enum lq_status read_first_line(struct lq_source *source,
                                      struct lq_diags *diags)
{
    struct lq_log_lines lines;
    struct lq_letter_line line;
    const char *fault = NULL;

    lq_log_lines_open(&lines, source->path, diags);
    if (!lq_log_records_next(&lines)) {
        return lq_log_lines_close(&lines);
    }
    source->is_journal = is_journal_header(&lines);
    /* an incomplete line is reported when it is skipped */
    if (!source->is_journal && lines.whole) {
        fault = lq_log_parse(&lines, &line);
        if (fault) {
            lines.status = lq_error(diags, &lines.place, "%s", fault);
        } else if (*line.queue) {
            source->queue = lq_strdup(diags->arena, line.queue);
        } else if (*line.dead_letter_queue) {
            source->dlq = lq_strdup(diags->arena, line.dead_letter_queue);
        }
    }
    return lq_log_lines_close(&lines);
}

static enum lq_status read_journal(struct lq_source *source,
                                   struct lq_diags *diags)
{
    const struct lq_run *const run = &source->past.run;
    const enum lq_status status =
        lq_journal_read(source->path, false, diags, &source->past);

    source->queue = run->queue;
    source->dlq = run->queue ? NULL : run->dead_letter_queue;
    if (status != LQ_OK || lq_str_equal(run->verb, "discard")) {
        return status;
    }
    if (!lq_str_equal(run->verb, "replay")) {
        return lq_error(diags, NULL,
                        "'%s' is the journal of a %s, which deleted nothing",
                        source->path, run->verb);
    }
    if (lq_is_stream(source->path)) {
        return lq_error(diags, NULL,
                        "'%s' must be a regular file: a restore writes to the "
                        "journal of a replay, and reads the copy beside it",
                        source->path);
    }
    source->copy = lq_copy_path(source->path, run, diags->arena);
    return access(source->copy, F_OK) == 0
               ? LQ_OK
               : lq_error(
                     diags, NULL,
                     "'%s' is the journal of a replay, and its copy '%s' is "
                     "not there",
                     source->path, source->copy);
}

enum lq_status lq_source_open(struct lq_source *source, const char *path,
                              bool has_plan, const char **dlq,
                              const char **entry, struct lq_diags *diags)
{
    const struct lq_kept_input *kept = NULL;
    enum lq_status status = lq_keep_stream(path, diags, &kept);

    *source = (struct lq_source){.path = path};
    if (status == LQ_OK) {
        status = read_first_line(source, diags);
    }
    if (status == LQ_OK && source->is_journal) {
        status = read_journal(source, diags);
    }
    source->named_dlq = source->dlq;
    if (status != LQ_OK || *dlq || *entry) {
        source->queue = NULL;
        source->dlq = NULL;
        return status;
    }
    *dlq = source->dlq;
    *entry = source->queue;
    if (*entry && !has_plan) {
        return lq_error(
            diags, NULL,
            "the messages belong to entry '%s': name its entry file, or a "
            "queue with '--dlq'",
            *entry);
    }
    return *dlq || *entry
               ? LQ_OK
               : lq_error(diags, NULL,
                          "'%s' does not say where its messages belong: name "
                          "the entry with '--queue', or the queue with '--dlq'",
                          path);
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
    struct lq_arena *const arena = browse->session->diags->arena;
    struct lq_held *held = NULL;
    char computed[LQ_SHA256_TEXT];
    const char *const digest =
        *line->brief.digest ? line->brief.digest : computed;
    size_t noted = 0;

    if (digest == computed &&
        lq_digest(&line->message, &reading->lines.scratch, computed) != LQ_OK) {
        return LQ_NOMEM;
    }
    if (!is_next_gone(reading, digest)) {
        return LQ_OK;
    }
    if (reading->resume) {
        if (!lq_resume_find(reading->resume, digest, &noted) ||
            lq_resume_is_moved(reading->resume, noted)) {
            return LQ_OK;
        }
        (void)lq_array_add(reading->noted, &noted, arena);
    }
    held = lq_array_push(&browse->chosen, arena);
    if (!held) {
        return LQ_NOMEM;
    }
    held->body = line->message.body.length;
    return lq_spill_add(&browse->spill, &line->message, &held->at);
}

static enum lq_status take_line(struct source_reading *reading)
{
    const struct lq_source *const source = reading->source;
    struct lq_log_lines *const lines = &reading->lines;
    struct lq_letter_line line;
    const char *fault = lq_log_parse(lines, &line);

    if (fault && source->copy) {
        /* a killed run leaves half a line, which the next one writes again */
        reading->damaged =
            reading->damaged ? reading->damaged : lines->place.line;
        return LQ_OK;
    }
    if (!fault && !line.has_message) {
        return lines->status;
    }
    /* a journal names the entry or queue of its messages once */
    if (!fault && !source->is_journal) {
        if (source->queue && !lq_str_equal(line.queue, source->queue)) {
            fault = "the message is not of the same entry as the first: "
                    "name the entry for all of them with '--queue'";
        } else if (source->dlq &&
                   !lq_str_equal(line.dead_letter_queue, source->dlq)) {
            fault = "the message is not from the same queue as the "
                    "first: name the queue for all of them with '--dlq'";
        }
    }
    return fault ? lq_error(lines->diags, &lines->place, "%s", fault)
                 : keep(reading, &line);
}

static enum lq_status check_copy(const struct source_reading *reading,
                                 struct lq_diags *diags)
{
    const struct lq_place place = {.file = reading->lines.place.file,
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

enum lq_status lq_source_take(struct lq_source *source,
                              struct lq_browse *browse,
                              struct lq_resume *resume, struct lq_array *noted)
{
    struct lq_diags *const diags = browse->session->diags;
    const char *const vhost = browse->session->connection.vhost;
    struct source_reading reading = {
        .source = source, .browse = browse, .resume = resume, .noted = noted};
    struct lq_log_lines *const lines = &reading.lines;
    enum lq_status status = LQ_OK;

    if (source->is_journal && !lq_str_equal(source->past.run.vhost, vhost)) {
        lq_warning(diags, NULL,
                   "'%s' has messages of vhost '%s', which go to vhost '%s'",
                   source->path, source->past.run.vhost, vhost);
    }
    lq_array_init(&browse->chosen, sizeof(struct lq_held));
    browse->spill.diags = diags;
    browse->spill.directory = browse->session->rescue_directory;
    if (source->copy) {
        for (size_t i = 0; i < source->past.letters.count; ++i) {
            reading.uncopied += is_gone(source, i);
        }
        /* with none `recorded`, identical messages are found in their order */
        reading.listed.past = source->past;
        lq_arena_note(diags->arena,
                      lq_resume_index(&reading.listed, diags->arena));
    }
    lq_log_lines_open(lines, source->copy ? source->copy : source->path, diags);
    while (lq_log_records_next(lines)) {
        /* a run may have died within the last line */
        if (lines->whole) {
            lines->status = take_line(&reading);
        } else if (!source->is_journal) {
            source->is_cut = true;
            lq_warning(diags, &lines->place,
                       "the line is incomplete, and is left out");
        }
    }
    status = lq_log_lines_close(lines);
    if (status == LQ_OK && source->copy) {
        status = check_copy(&reading, diags);
    } else if (status == LQ_OK && source->is_journal) {
        warn_of_doubts(source, diags);
    }
    return status;
}

void lq_source_settle(const struct lq_source *source, struct lq_diags *diags)
{
    struct lq_diags ignored;
    struct lq_past past;
    struct lq_journal journal = {.log.file = -1};

    lq_diags_init(&ignored, diags->arena);
    /* read again: the replay may have gone on until this run got the lock */
    if (lq_journal_read(source->path, false, &ignored, &past) != LQ_OK ||
        lq_journal_resume(&journal, source->path, &past, &ignored) != LQ_OK ||
        lq_journal_note(&journal, LQ_FATE_SETTLED, 0, journal.letters) !=
            LQ_OK ||
        lq_log_sync(&journal.log) != LQ_OK) {
        lq_warning(
            diags, NULL,
            "cannot write '%s': do not resume that replay, which would remove "
            "the restored messages",
            source->path);
    }
    lq_log_close(&journal.log);
}
