/* The chosen messages, counted by reason or by origin. */
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/write.h"
#include "messages/format/reason.h"
#include "output/dlq.h"
#include "output/dlq_cell.h"
#include "output/grid.h"

#include <string.h>

#define TABLE_ROWS ((size_t)20)
/* Reserved for the text column that is not the key. */
#define OTHER_COLUMNS ((size_t)20)

enum { MESSAGES, OLDEST, NEWEST, KEY, OTHER, COLUMN_COUNT };

struct group_time {
    enum lq_age_source source;
    int64_t millis; /* since 1970, unless the source is unknown */
};

/* Texts are printable, and empty if unknown. */
struct message_group {
    /* Its text is that of the messages if they agree, else `pattern`. */
    struct lq_histogram_row row;
    const char *pattern; /* that all its messages have */
    const char *other;   /* a reason's origin, or the reverse; NULL: varies */
    size_t inferred;     /* messages whose origin no header names */
    struct group_time oldest;
    struct group_time newest;
};

struct message_groups {
    const struct lq_letters *letters;
    bool by_origin;
    struct lq_arena *arena;
    struct lq_histogram histogram; /* of struct message_group, by pattern */
};

static const char *key_text(struct lq_bytes text, struct lq_arena *scratch)
{
    return text.length > 0 ? lq_cell_text(text, LQ_GROUP_KEY_COLUMNS, scratch)
                           : "";
}

static enum lq_status add_message(struct message_groups *groups,
                                  const struct lq_letter *letter,
                                  struct lq_arena *scratch)
{
    const char *const reason = key_text(letter->reason, scratch);
    const char *const origin =
        key_text(lq_origin_label(letter, scratch), scratch);
    const char *const key = groups->by_origin ? origin : reason;
    const char *const other = groups->by_origin ? reason : origin;
    struct message_group *const group = lq_histogram_add(
        &groups->histogram,
        groups->by_origin
            ? origin
            : key_text(lq_reason_pattern(letter, scratch), scratch),
        sizeof(*group));
    const struct group_time time = {letter->age_source, letter->died_millis};

    if (!group) {
        return LQ_NOMEM;
    }
    if (group->row.count == 1) {
        group->pattern = group->row.text;
        group->row.text = lq_strdup(groups->arena, key);
        group->other = lq_strdup(groups->arena, other);
    } else if (group->other && !lq_str_equal(group->other, other)) {
        group->other = NULL;
    }
    group->inferred += letter->origin.inferred;
    if (!lq_str_equal(group->row.text, key)) {
        group->row.text = group->pattern;
    }
    if (letter->age_source != LQ_AGE_UNKNOWN) {
        const bool first = group->oldest.source == LQ_AGE_UNKNOWN;

        if (first || time.millis < group->oldest.millis) {
            group->oldest = time;
        }
        if (first || time.millis > group->newest.millis) {
            group->newest.millis = time.millis;
        }
        /* any message whose time is only a bound may be the newest */
        if (!lq_age_is_bound(group->newest.source)) {
            group->newest.source = time.source;
        }
    }
    return lq_arena_status(scratch, LQ_OK);
}

static const struct message_group *group_at(const struct message_groups *groups,
                                            size_t index)
{
    return (const struct message_group *)lq_histogram_at(&groups->histogram,
                                                         index);
}

/* What follows the origin of a group, even if that is cut. */
static const char *origin_mark(const struct message_group *group,
                               struct lq_arena *arena)
{
    if (group->inferred == 0) {
        return "";
    }
    return group->inferred == group->row.count
               ? " (inferred)"
               : lq_format(arena, " (%zu inferred)", group->inferred);
}

/* Cuts a text cell, and appends a mark within the same width if that fits. */
static const char *cut_cell(const char *text, const char *mark, size_t width,
                            struct lq_arena *arena)
{
    const size_t least = strlen("a...");
    const size_t room =
        width > strlen(mark) + least ? width - strlen(mark) : least;

    return lq_format(arena, "%s%s",
                     lq_cell_text(lq_bytes_of(text), room, arena), mark);
}

static void fill_row(const struct message_groups *groups,
                     const struct message_group *group,
                     const char *cells[COLUMN_COUNT])
{
    struct lq_arena *const arena = groups->arena;
    const int64_t now = groups->letters->now_millis;

    cells[MESSAGES] = lq_format(arena, "%zu", group->row.count);
    cells[OLDEST] =
        lq_cell_age(group->oldest.source, now - group->oldest.millis, arena);
    cells[NEWEST] =
        lq_cell_age(group->newest.source, now - group->newest.millis, arena);
    cells[KEY] = *group->row.text ? group->row.text : "(unknown)";
    cells[OTHER] = group->other ? group->other : "(several)";
}

/* Narrows the two text columns until a row fits the screen. */
static void fit(struct lq_grid *grid)
{
    size_t *const widths = grid->widths;
    size_t room = LQ_SCREEN_COLUMNS - 2;

    for (size_t c = 0; c < KEY; ++c) {
        room -= widths[c] + 2;
    }
    widths[KEY] = lq_min_size(widths[KEY],
                              room - lq_min_size(widths[OTHER], OTHER_COLUMNS));
    widths[OTHER] = lq_min_size(widths[OTHER], room - widths[KEY]);
}

static enum lq_status write_table(const struct message_groups *groups,
                                  const struct lilyq_sink *sink)
{
    const struct lq_column columns[COLUMN_COUNT] = {
        {"MESSAGES", .is_number = true, .stays = true},
        {"OLDEST", .is_number = true, .stays = true},
        {"NEWEST", .is_number = true, .stays = true},
        {groups->by_origin ? "ORIGIN" : "REASON", .stays = true},
        {groups->by_origin ? "REASON" : "ORIGIN", .stays = true}};
    struct lq_arena *const arena = groups->arena;
    const size_t rows = lq_min_size(groups->histogram.rows.count, TABLE_ROWS);
    const size_t origin = groups->by_origin ? KEY : OTHER;
    size_t rest = lq_look_count(groups->letters->look);
    struct lq_grid grid = lq_grid_of(columns, COLUMN_COUNT);
    const char *cells[TABLE_ROWS][COLUMN_COUNT];
    struct lq_writer writer;

    for (size_t i = 0; i < rows; ++i) {
        const char *marked[COLUMN_COUNT];

        fill_row(groups, group_at(groups, i), cells[i]);
        memcpy(marked, cells[i], sizeof(marked));
        marked[origin] = lq_format(arena, "%s%s", marked[origin],
                                   origin_mark(group_at(groups, i), arena));
        lq_grid_measure(&grid, marked);
        rest -= group_at(groups, i)->row.count;
    }
    fit(&grid);
    lq_writer_init(&writer, sink);
    lq_grid_begin(&grid, &writer);
    for (size_t i = 0; i < rows; ++i) {
        for (size_t c = KEY; c <= OTHER; ++c) {
            cells[i][c] = cut_cell(
                cells[i][c],
                c == origin ? origin_mark(group_at(groups, i), arena) : "",
                grid.widths[c], arena);
        }
        lq_grid_write(&grid, &writer, cells[i]);
    }
    if (rest > 0) {
        lq_write_texts(&writer, "... and ", lq_counted(arena, rest, "message"),
                       " in ",
                       lq_counted(arena, groups->histogram.rows.count - rows,
                                  "more group"),
                       "; '-o json' lists all\n", NULL);
    }
    return lq_writer_end(&writer);
}

static enum lq_status write_json(const struct message_groups *groups,
                                 const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_letters_json_begin(&json, "lilyq-dlq-groups", groups->letters, sink);
    lq_json_text(&json, "group_by", groups->letters->group_by);
    lq_json_lines_begin(&json, "groups");
    for (size_t i = 0; i < groups->histogram.rows.count; ++i) {
        const struct message_group *const group = group_at(groups, i);

        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "key", *group->row.text ? group->row.text : NULL);
        lq_json_count(&json, "messages", group->row.count);
        lq_json_count(&json, "origin_inferred", group->inferred);
        lq_json_time(&json, "oldest", group->oldest.source,
                     group->oldest.millis);
        lq_json_time(&json, "newest", group->newest.source,
                     group->newest.millis);
        lq_json_object_end(&json);
    }
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}

enum lq_status lq_groups_render(const struct lq_letters *letters, bool as_json,
                                struct lq_arena *arena,
                                const struct lilyq_sink *sink)
{
    struct message_groups groups = {
        .letters = letters,
        .by_origin = lq_str_equal(letters->group_by, "origin"),
        .arena = arena};
    enum lq_status status = LQ_OK;
    struct lq_arena scratch;

    lq_arena_init(&scratch);
    lq_alloc(&scratch, 1); /* keeps one block between messages */
    lq_histogram_init(&groups.histogram, arena);
    for (size_t i = 0; i < lq_look_count(letters->look) && status == LQ_OK;
         ++i) {
        const struct lq_arena_mark mark = lq_arena_mark(&scratch);
        struct lq_letter letter;

        status = lq_look_read(letters->look, i, &letter);
        if (status == LQ_OK) {
            status = add_message(&groups, &letter, &scratch);
        }
        lq_arena_release(&scratch, &mark);
    }
    lq_arena_free(&scratch);
    status = lq_arena_status(arena, status);
    if (status != LQ_OK) {
        return status;
    }
    lq_histogram_sort(&groups.histogram);
    return as_json ? write_json(&groups, sink) : write_table(&groups, sink);
}
