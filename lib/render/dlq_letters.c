#include "base/clock.h"
#include "base/text.h"
#include "dlq/queue.h"
#include "explain/figure.h"
#include "letter/line.h"
#include "render/dlq.h"
#include "render/grid.h"
#include "json/write.h"

#include <inttypes.h>
#include <string.h>

#define CELL_MOST ((size_t)64)   /* bytes of a text that anyone may write */
#define BODY_MOST ((size_t)4096) /* bytes of a body in a table */
#define HEX_MOST ((size_t)24)    /* the same when it is no text */
#define MARGIN "    "

#define COLUMNS 9

static const struct lq_column columns[COLUMNS] = {
    {"#", .is_number = true, .stays = true},
    {"EVENT ID", .stays = true},
    {"AGE", .is_number = true, .stays = true},
    {"REASON", .stays = true},
    {"ATTEMPT", .is_number = true},
    {.head = "VERSION/KIND"},
    {"SIZE", .is_number = true, .stays = true},
    {"REPLAYS", .is_number = true},
    {"VERDICT", .stays = true},
};

/* As much of a text as a line has room for. */
static const char *text_cell(struct lq_bytes text, struct lq_arena *arena)
{
    const size_t length = text.length < CELL_MOST ? text.length : CELL_MOST;

    return length > 0 ? lq_printable(arena, (const char *)text.at, length)
                      : LQ_CELL_UNKNOWN;
}

static const char *count_cell(int64_t count, struct lq_arena *arena)
{
    return count > 0 ? lq_format(arena, "%" PRId64, count) : LQ_CELL_UNKNOWN;
}

/* "3 h", or "~3 h" where no death is dated. */
static const char *age_cell(const struct lq_letters *letters,
                            const struct lq_letter *letter,
                            struct lq_arena *arena)
{
    const int64_t age = letters->now_millis - letter->died_millis;

    if (letter->malformed || letter->age_source == LQ_AGE_UNKNOWN) {
        return "unknown";
    }
    return lq_format(arena, "%s%s",
                     letter->age_source == LQ_AGE_X_DEATH ? "" : "~",
                     lq_duration_about(age > 0 ? (uint64_t)age : 0).text);
}

static const char *kind_cell(const struct lq_letter *letter,
                             struct lq_arena *arena)
{
    return letter->schema_version.length + letter->content_kind.length > 0
               ? lq_format(arena, "%s/%s",
                           text_cell(letter->schema_version, arena),
                           text_cell(letter->content_kind, arena))
               : LQ_CELL_UNKNOWN;
}

/* Reads a letter, and makes the cells of its row. */
static enum lq_status fill_row(const struct lq_letters *letters, size_t index,
                               struct lq_arena *arena, struct lq_letter *letter,
                               const char *cells[COLUMNS])
{
    const enum lq_status status = lq_look_read(letters->look, index, letter);

    if (status != LQ_OK) {
        return status;
    }
    cells[0] = lq_format(arena, "%zu", index + 1);
    cells[1] = text_cell(letter->event_id, arena);
    cells[2] = age_cell(letters, letter, arena);
    cells[3] = text_cell(letter->reason, arena);
    cells[4] = count_cell(letter->attempt, arena);
    cells[5] = kind_cell(letter, arena);
    cells[6] = lq_format(arena, "%zu", letter->message.body.length);
    cells[7] = count_cell(letter->replays, arena);
    cells[8] = lq_admission_words(lq_look_verdict(letters->look, index));
    return LQ_OK;
}

static enum lq_status measure(const struct lq_letters *letters,
                              struct lq_arena *arena, struct lq_grid *grid)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < lq_look_count(letters->look) && status == LQ_OK;
         ++i) {
        const char *cells[COLUMNS];
        struct lq_letter letter;

        status = fill_row(letters, i, arena, &letter, cells);
        if (status == LQ_OK) {
            lq_grid_measure(grid, cells);
        }
        lq_arena_release(arena, &mark);
    }
    return status;
}

/* Each line of it behind a margin. */
static void write_lines(struct lq_writer *writer, const char *text,
                        size_t length, struct lq_arena *arena)
{
    while (length > 0) {
        const char *const end = memchr(text, '\n', length);
        const size_t line = end ? (size_t)(end - text) : length;

        lq_write_texts(writer, MARGIN, lq_printable(arena, text, line), "\n",
                       NULL);
        text += line + (end != NULL);
        length -= line + (end != NULL);
    }
}

static void write_bytes(struct lq_writer *writer, struct lq_bytes bytes,
                        struct lq_arena *arena)
{
    lq_write_text(writer, MARGIN "hex");
    for (size_t i = 0; i < bytes.length; ++i) {
        lq_write_text(writer, lq_format(arena, " %02x", bytes.at[i]));
    }
    lq_write_text(writer, "\n");
}

/* The beginning of a text, without a part of a character at its end. */
static size_t head_of(struct lq_bytes text)
{
    size_t length = text.length < BODY_MOST ? text.length : BODY_MOST;

    while (length > 0 && length < text.length &&
           (text.at[length] & 0xc0) == 0x80) {
        --length;
    }
    return length;
}

static void write_body(struct lq_writer *writer, struct lq_bytes body,
                       struct lq_arena *arena)
{
    const bool is_text =
        body.length == 0 || lq_utf8_valid((const char *)body.at, body.length);
    size_t shown = body.length < HEX_MOST ? body.length : HEX_MOST;

    if (is_text) {
        shown = head_of(body);
        write_lines(writer, (const char *)body.at, shown, arena);
    } else {
        write_bytes(writer, (struct lq_bytes){body.at, shown}, arena);
    }
    if (shown < body.length) {
        lq_write_text(writer,
                      lq_format(arena, MARGIN "... and %zu more bytes\n",
                                body.length - shown));
    }
}

enum lq_status lq_letters_text_render(const struct lq_letters *letters,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    struct lq_grid grid = lq_grid_of(columns, COLUMNS);
    enum lq_status status = measure(letters, arena, &grid);
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    lq_grid_begin(&grid, &writer);
    for (size_t i = 0; i < lq_look_count(letters->look) && status == LQ_OK;
         ++i) {
        const char *cells[COLUMNS];
        struct lq_letter letter;

        status = fill_row(letters, i, arena, &letter, cells);
        if (status == LQ_OK) {
            lq_grid_write(&grid, &writer, cells);
        }
        if (status == LQ_OK && letters->bodies) {
            write_body(&writer, letter.message.body, arena);
        }
        lq_arena_release(arena, &mark);
    }
    lq_writer_fail(&writer, status);
    return lq_writer_end(&writer);
}

static void write_text(struct lq_json *json, const char *key,
                       struct lq_bytes text, struct lq_arena *arena)
{
    lq_json_text_or_null(
        json, key,
        text.length > 0 ? lq_strndup(arena, (const char *)text.at, text.length)
                        : NULL);
}

static void write_death(struct lq_json *json, const struct lq_letter *letter)
{
    const bool known =
        !letter->malformed && letter->age_source != LQ_AGE_UNKNOWN;
    char time[LQ_TIME_TEXT];

    lq_json_text_or_null(
        json, "died_at",
        known && lq_time_text(letter->died_millis, time) ? time : NULL);
    lq_json_text(
        json, "died_at_source",
        lq_age_source_word(known ? letter->age_source : LQ_AGE_UNKNOWN));
}

static void write_letter(struct lq_json *json, const struct lq_letter *letter,
                         enum lq_admission verdict, struct lq_arena *arena)
{
    write_text(json, "event_id", letter->event_id, arena);
    write_death(json, letter);
    write_text(json, "reason", letter->reason, arena);
    write_text(json, "code", letter->code, arena);
    lq_json_count_or_null(json, "attempt", (uint64_t)letter->attempt);
    write_text(json, "schema_version", letter->schema_version, arena);
    write_text(json, "content_kind", letter->content_kind, arena);
    lq_json_count(json, "bytes", letter->message.body.length);
    lq_json_count(json, "replays", (uint64_t)letter->replays);
    lq_json_text(json, "verdict", lq_admission_code(verdict));
}

/* Its digest, and the message itself. */
static enum lq_status write_message(struct lq_json *json,
                                    const struct lq_letters *letters,
                                    const struct lq_letter *letter,
                                    struct lq_arena *arena)
{
    struct lq_brief brief;
    const enum lq_status status = lq_brief_of(letter, arena, &brief);

    if (status != LQ_OK) {
        return status;
    }
    lq_json_text(json, "digest", brief.digest);
    lq_json_value(json, "message",
                  letters->bodies ? lq_line_message(&letter->message)
                                  : lq_line_envelope(&letter->message));
    return LQ_OK;
}

static void begin_document(struct lq_json *json,
                           const struct lq_letters *letters,
                           const struct lilyq_sink *sink)
{
    const struct lq_look *const look = letters->look;

    lq_json_begin(json, sink);
    lq_json_text(json, "format", "lilyq-dlq-show");
    lq_json_count(json, "format_version", 1);
    lq_json_text(json, "source", look->session.address);
    lq_json_text(json, "vhost", look->session.connection.vhost);
    lq_json_text(json, "queue", look->logical->entry->name);
    lq_json_text(json, "dead_letter_queue", look->logical->dead_letter_queue);
    lq_json_count(json, "ready", look->queue.stats.ready);
    lq_json_lines_begin(json, "letters");
}

enum lq_status lq_letters_json_render(const struct lq_letters *letters,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    enum lq_status status = LQ_OK;
    struct lq_json json;

    begin_document(&json, letters, sink);
    for (size_t i = 0; i < lq_look_count(letters->look) && status == LQ_OK;
         ++i) {
        struct lq_letter letter;

        status = lq_look_read(letters->look, i, &letter);
        if (status == LQ_OK) {
            lq_json_object_begin(&json, NULL);
            write_letter(&json, &letter, lq_look_verdict(letters->look, i),
                         arena);
            status = write_message(&json, letters, &letter, arena);
            lq_json_object_end(&json);
        }
        lq_arena_release(arena, &mark);
    }
    lq_writer_fail(&json.writer, status);
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}

/* The lines of letters under way. */
struct letter_lines {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_logical *logical;
    struct lq_export *known;
    size_t skipped;
};

static enum lq_status write_line(struct letter_lines *lines,
                                 const struct lq_letter *letter)
{
    struct lq_brief brief;
    struct lq_buffer buffer;
    json_t *line = NULL;
    const enum lq_status status = lq_brief_of(letter, lines->arena, &brief);

    if (status != LQ_OK) {
        return status;
    }
    if (lines->known && lq_export_has(lines->known, brief.digest)) {
        ++lines->skipped;
        return LQ_OK;
    }
    lq_buffer_init(&buffer, lines->arena);
    line = json_pack("{s:o}", "queue",
                     lq_json_string(lines->logical->entry->name));
    if (!lq_dlq_has_entry(lines->logical)) {
        line = lq_json_with(line, "dead_letter_queue",
                            lq_json_string(lines->logical->dead_letter_queue));
    }
    line = lq_line_with_brief(line, &brief);
    line = lq_json_with(line, "message", lq_line_message(&letter->message));
    lq_json_dump_line(&buffer, line);
    lq_write_bytes(&lines->writer, lq_buffer_text(&buffer), buffer.length);
    return lq_arena_status(lines->arena, LQ_OK);
}

enum lq_status lq_letters_lines_render(const struct lq_letters *letters,
                                       struct lq_export *known, size_t *skipped,
                                       const struct lilyq_sink *sink)
{
    struct lq_arena *const arena = letters->look->session.diags->arena;
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    struct letter_lines lines = {
        .arena = arena, .logical = letters->look->logical, .known = known};
    enum lq_status status = LQ_OK;

    lq_writer_init(&lines.writer, sink);
    for (size_t i = 0; i < lq_look_count(letters->look) && status == LQ_OK;
         ++i) {
        struct lq_letter letter;

        status = lq_look_read(letters->look, i, &letter);
        if (status == LQ_OK) {
            status = write_line(&lines, &letter);
        }
        lq_arena_release(arena, &mark);
    }
    lq_writer_fail(&lines.writer, status);
    *skipped = lines.skipped;
    return lq_writer_end(&lines.writer);
}
