#include "messages/dlq/journal.h"

#include "core/base/clock.h"
#include "core/base/sha256.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "core/json/parse.h"
#include "messages/format/digest.h"
#include "messages/format/line.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define FORMAT "lilyq-journal"
#define FORMAT_VERSION 1

/* A saved selection has the lines of a journal, without any outcome. */
#define SELECTION_FORMAT "lilyq-selection"

static const char *const words[] = {
    [LQ_FATE_WAITING] = "waiting",     [LQ_FATE_INTENDED] = "intended",
    [LQ_FATE_CONFIRMED] = "confirmed", [LQ_FATE_RETURNED] = "returned",
    [LQ_FATE_NACKED] = "nacked",       [LQ_FATE_LEFT] = "left",
    [LQ_FATE_DOUBTFUL] = "doubtful",   [LQ_FATE_UNAUDITED] = "unaudited",
    [LQ_FATE_SETTLED] = "settled",
};

#define FATE_COUNT LQ_COUNT_OF(words)

const char *lq_fate_word(enum lq_fate fate)
{
    return words[fate];
}

/* A member of the first line, and where its text is in a run. */
static const struct {
    const char *key;
    size_t offset;
    bool may_be_null;
} members[] = {
    {"run", offsetof(struct lq_run, id), false},
    {"verb", offsetof(struct lq_run, verb), false},
    {"queue", offsetof(struct lq_run, queue), true},
    {"dead_letter_queue", offsetof(struct lq_run, dead_letter_queue), false},
    {"exchange", offsetof(struct lq_run, exchange), true},
    {"routing_key", offsetof(struct lq_run, routing_key), true},
    {"broker", offsetof(struct lq_run, broker), false},
    {"vhost", offsetof(struct lq_run, vhost), false},
    {"broker_user", offsetof(struct lq_run, broker_user), true},
};

#define MEMBER_COUNT LQ_COUNT_OF(members)

static const char **member_of(struct lq_run *run, size_t index)
{
    return (const char **)((char *)run + members[index].offset);
}

/* Adds a line, and takes the reference. */
static enum lq_status add_line(struct lq_journal *journal, json_t *line)
{
    const size_t start = journal->log.pending.length;

    lq_json_dump_line(&journal->log.pending, line);
    return lq_log_accept(&journal->log, start);
}

static json_t *pack_now(void)
{
    char time[LQ_TIME_TEXT] = "";

    (void)lq_time_text(lq_unix_millis(), time);
    return json_string(time);
}

enum lq_status lq_journal_create(struct lq_journal *journal, const char *path,
                                 const struct lq_run *run, json_t *options,
                                 size_t messages, struct lq_diags *diags)
{
    struct lq_run copy = *run;
    json_t *header = json_pack(
        "{s:s, s:i, s:o}", "format", options ? SELECTION_FORMAT : FORMAT,
        "format_version", FORMAT_VERSION, options ? "messages" : "started",
        options ? lq_json_unsigned(messages) : pack_now());
    enum lq_status status = lq_log_open(&journal->log, path, LQ_LOG_NEW, diags);

    journal->letters = 0;
    for (size_t i = 0; i < MEMBER_COUNT; ++i) {
        header = lq_json_with(header, members[i].key,
                              lq_json_string(*member_of(&copy, i)));
    }
    if (options) {
        header = lq_json_with(header, "options", options);
    } else if (run->length > 0) {
        header =
            lq_json_with(header, "queue_length", lq_json_unsigned(run->length));
    }
    if (status != LQ_OK) {
        json_decref(header);
        return status;
    }
    status = add_line(journal, header);
    return status == LQ_OK ? lq_log_flush(&journal->log) : status;
}

enum lq_status lq_journal_add(struct lq_journal *journal,
                              const struct lq_brief *brief,
                              const struct lq_message *whole)
{
    json_t *line = json_pack("{s:I}", "letter", (json_int_t)++journal->letters);

    line = lq_line_with_brief(line, brief);
    if (whole) {
        line = lq_json_with(line, "message", lq_line_message(whole));
    }
    return add_line(journal, line);
}

enum lq_status lq_journal_note(struct lq_journal *journal, enum lq_fate fate,
                               size_t first, size_t count)
{
    const size_t last = first + count;
    json_t *const line = json_pack("{s:s, s:I, s:I, s:o}", "fate", words[fate],
                                   "first", (json_int_t)first + 1, "last",
                                   (json_int_t)last, "time", pack_now());

    return add_line(journal, line);
}

/* The text of a member; "" when it is null, NULL when there is none. */
static const char *text_of(const json_t *line, const char *key)
{
    const json_t *const node = json_object_get(line, key);

    return json_is_null(node) ? "" : lq_json_as_text(node);
}

/* A count from 1; 0: there is none. */
static size_t count_of(const json_t *line, const char *key)
{
    const json_t *const node = json_object_get(line, key);
    uint64_t number = 0;

    return lq_json_as_count(node, &number) && number <= SIZE_MAX
               ? (size_t)number
               : 0;
}

static bool take_run(struct lq_past *past, const json_t *line,
                     struct lq_arena *arena)
{
    const char *const format = text_of(line, "format");

    if (!format ||
        !lq_str_equal(format, past->is_selection ? SELECTION_FORMAT : FORMAT) ||
        count_of(line, "format_version") != FORMAT_VERSION) {
        return false;
    }
    for (size_t i = 0; i < MEMBER_COUNT; ++i) {
        const char *const text = text_of(line, members[i].key);

        if (!text || (!*text && !members[i].may_be_null)) {
            return false;
        }
        *member_of(&past->run, i) = *text ? lq_strdup(arena, text) : NULL;
    }
    past->run.length = count_of(line, "queue_length");
    past->header = lq_json_keep(json_deep_copy(line), arena);
    return true;
}

static bool take_letter(struct lq_past *past, const json_t *line,
                        struct lq_arena *arena)
{
    struct lq_array *const letters = &past->letters;
    const char *const event_id = text_of(line, "event_id");
    const char *const reason = text_of(line, "reason");
    const char *const digest = text_of(line, "digest");
    const char *const destination = text_of(line, "destination");
    struct lq_past_letter *letter = NULL;

    if (!event_id || !reason || !digest ||
        (past->is_selection && !lq_is_digest(digest)) ||
        count_of(line, "letter") != letters->count + 1) {
        return false;
    }
    letter = lq_array_push(letters, arena);
    if (letter) {
        letter->brief = (struct lq_brief){
            lq_strdup(arena, event_id), lq_strdup(arena, reason),
            lq_strdup(arena, digest),
            destination && *destination ? lq_strdup(arena, destination) : NULL};
        letter->fate = LQ_FATE_WAITING;
    }
    return true;
}

static bool take_fate(struct lq_past *past, const json_t *line)
{
    const char *const word = text_of(line, "fate");
    const size_t first = count_of(line, "first");
    const size_t last = count_of(line, "last");
    struct lq_past_letter *const letters = past->letters.items;
    const size_t fate =
        word ? lq_word_index(word, words, FATE_COUNT) : FATE_COUNT;

    if (fate == FATE_COUNT || first == 0 || first > last ||
        last > past->letters.count) {
        return false;
    }
    for (size_t i = first - 1; i < last; ++i) {
        if (fate == LQ_FATE_SETTLED) {
            letters[i].settled = letters[i].fate == LQ_FATE_CONFIRMED;
            continue;
        }
        letters[i].unaudited = fate == LQ_FATE_UNAUDITED;
        if (!letters[i].unaudited) {
            letters[i].fate = (enum lq_fate)fate;
        }
    }
    return true;
}

static enum lq_status reject_line(const struct lq_log_lines *lines,
                                  const struct lq_past *past)
{
    const struct lq_place place = {.file = lines->place.file,
                                   .line = (unsigned)lines->number};
    const bool first = past->end == 0;

    if (past->is_selection) {
        return lq_error(
            lines->diags, &place,
            first ? "not a selection: '--dry-run --save-selection' writes one"
                  : "expected message %zu of the selection, with its digest",
            past->letters.count + 1);
    }
    return lq_error(lines->diags, NULL,
                    first ? "'%s' is no journal of a run"
                          : "'%s' is damaged in line %" PRIu64,
                    place.file, lines->number);
}

enum lq_status lq_journal_read(const char *path, bool is_selection,
                               struct lq_diags *diags, struct lq_past *out)
{
    struct lq_log_lines lines;
    bool good = true;
    enum lq_status status = LQ_OK;

    *out = (struct lq_past){.is_selection = is_selection};
    lq_array_init(&out->letters, sizeof(struct lq_past_letter));
    lq_log_lines_open(&lines, path, diags);
    while (good && lq_log_records_next(&lines) && lines.whole) {
        const json_t *const line =
            lq_json_try(lines.text, lines.length, 0, &lines.scratch);

        if (out->end == 0) {
            good = take_run(out, line, diags->arena);
        } else if (json_object_get(line, "fate") && !is_selection) {
            good = take_fate(out, line);
        } else {
            good = take_letter(out, line, diags->arena);
        }
        out->end = good ? lines.end : out->end;
    }
    status = lq_log_lines_close(&lines);
    return status == LQ_OK && (!good || out->end == 0)
               ? reject_line(&lines, out)
               : status;
}

enum lq_status lq_journal_resume(struct lq_journal *journal, const char *path,
                                 const struct lq_past *past,
                                 struct lq_diags *diags)
{
    const enum lq_status status =
        lq_log_open(&journal->log, path, LQ_LOG_MORE, diags);

    journal->letters = past->letters.count;
    if (status == LQ_OK && ftruncate(journal->log.file, (off_t)past->end)) {
        return lq_log_fail(&journal->log, "write");
    }
    return status == LQ_OK ? lq_log_end_line(&journal->log) : status;
}
