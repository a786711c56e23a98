/* The chosen messages, counted by reason or by origin. */
#include "base/clock.h"
#include "base/text.h"
#include "letter/reason.h"
#include "render/dlq.h"
#include "render/dlq_cell.h"
#include "render/grid.h"
#include "json/write.h"

#include <stdlib.h>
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
    const char *pattern; /* that all its messages have */
    const char *key;     /* their text if it is the same, else `pattern` */
    const char
        *other; /* the origin of a reason, or the reverse; NULL: varies */
    size_t count;
    size_t inferred; /* messages whose origin no header names */
    struct group_time oldest;
    struct group_time newest;
};

struct message_groups {
    const struct lq_letters *letters;
    bool by_origin;
    struct lq_arena *arena;
    struct lq_map by_key;
    struct lq_array list; /* struct message_group *, the largest first */
};

static const char *key_text(struct lq_bytes text, struct lq_arena *scratch)
{
    return text.length > 0 ? lq_cell_text(text, LQ_GROUP_KEY_COLUMNS, scratch)
                           : "";
}

/* NULL: out of memory. */
static struct message_group *find_or_add(struct message_groups *groups,
                                         const char *key)
{
    struct message_group *group = lq_map_get(&groups->by_key, key);
    struct message_group **slot = NULL;

    if (group) {
        return group;
    }
    group = lq_alloc(groups->arena, sizeof(*group));
    slot = lq_array_push(&groups->list, groups->arena);
    if (!group || !slot) {
        return NULL;
    }
    group->pattern = lq_strdup(groups->arena, key);
    *slot = group;
    return lq_map_keep(&groups->by_key, group->pattern, group);
}

static void add_time(struct message_group *group, struct group_time time)
{
    const bool first = group->oldest.source == LQ_AGE_UNKNOWN;

    if (first || time.millis < group->oldest.millis) {
        group->oldest = time;
    }
    if (first || time.millis > group->newest.millis) {
        group->newest = time;
    }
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
    struct message_group *const group = find_or_add(
        groups, groups->by_origin
                    ? origin
                    : key_text(lq_reason_pattern(letter, scratch), scratch));

    if (!group) {
        return LQ_NOMEM;
    }
    if (group->count++ == 0) {
        group->key = lq_strdup(groups->arena, key);
        group->other = lq_strdup(groups->arena, other);
    } else if (group->other && !lq_str_equal(group->other, other)) {
        group->other = NULL;
    }
    group->inferred += letter->origin.inferred;
    if (!lq_str_equal(group->key, key)) {
        group->key = group->pattern;
    }
    if (letter->age_source != LQ_AGE_UNKNOWN) {
        add_time(group,
                 (struct group_time){letter->age_source, letter->died_millis});
    }
    return lq_arena_status(scratch, LQ_OK);
}

static int largest_first(const void *a, const void *b)
{
    const struct message_group *const one = *(struct message_group *const *)a;
    const struct message_group *const two = *(struct message_group *const *)b;

    if (one->count == two->count) {
        return strcmp(one->key, two->key);
    }
    return one->count < two->count ? 1 : -1;
}

static enum lq_status collect(struct message_groups *groups)
{
    struct lq_look *const look = groups->letters->look;
    enum lq_status status = LQ_OK;
    struct lq_arena scratch;

    lq_arena_init(&scratch);
    (void)lq_alloc(&scratch, 1); /* keeps one block between messages */
    lq_map_init(&groups->by_key, groups->arena);
    lq_array_init(&groups->list, sizeof(struct message_group *));
    for (size_t i = 0; i < lq_look_count(look) && status == LQ_OK; ++i) {
        const struct lq_arena_mark mark = lq_arena_mark(&scratch);
        struct lq_letter letter;

        status = lq_look_read(look, i, &letter);
        if (status == LQ_OK) {
            status = add_message(groups, &letter, &scratch);
        }
        lq_arena_release(&scratch, &mark);
    }
    lq_arena_free(&scratch);
    if (status == LQ_OK && groups->list.count > 0) {
        qsort(groups->list.items, groups->list.count, groups->list.item_size,
              largest_first);
    }
    return lq_arena_status(groups->arena, status);
}

static const struct message_group *group_at(const struct message_groups *groups,
                                            size_t index)
{
    return ((struct message_group *const *)groups->list.items)[index];
}

/* What follows the origin of a group, even if that is cut. */
static const char *origin_mark(const struct message_group *group,
                               struct lq_arena *arena)
{
    if (group->inferred == 0) {
        return "";
    }
    return group->inferred == group->count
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

    cells[MESSAGES] = lq_format(arena, "%zu", group->count);
    cells[OLDEST] =
        lq_cell_age(group->oldest.source, now - group->oldest.millis, arena);
    cells[NEWEST] =
        lq_cell_age(group->newest.source, now - group->newest.millis, arena);
    cells[KEY] = *group->key ? group->key : "(unknown)";
    cells[OTHER] = group->other ? group->other : "(several)";
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Narrows the two text columns until a row fits the screen. */
static void fit(struct lq_grid *grid)
{
    size_t *const widths = grid->widths;
    size_t room = LQ_SCREEN_COLUMNS - 2;

    for (size_t c = 0; c < KEY; ++c) {
        room -= widths[c] + 2;
    }
    widths[KEY] =
        smaller(widths[KEY], room - smaller(widths[OTHER], OTHER_COLUMNS));
    widths[OTHER] = smaller(widths[OTHER], room - widths[KEY]);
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
    const size_t rows = smaller(groups->list.count, TABLE_ROWS);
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
        rest -= group_at(groups, i)->count;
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
        lq_write_texts(
            &writer, "... and ", lq_counted(arena, rest, "message"), " in ",
            lq_counted(arena, groups->list.count - rows, "more group"),
            "; '-o json' lists all\n", NULL);
    }
    return lq_writer_end(&writer);
}

static void write_time(struct lq_json *json, const char *key,
                       struct group_time time)
{
    char text[LQ_TIME_TEXT];
    const bool known =
        time.source != LQ_AGE_UNKNOWN && lq_time_text(time.millis, text);

    lq_json_text_or_null(json, key, known ? text : NULL);
}

static enum lq_status write_json(const struct message_groups *groups,
                                 const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_letters_json_begin(&json, "lilyq-dlq-groups", groups->letters, sink);
    lq_json_text(&json, "group_by", groups->letters->group_by);
    lq_json_lines_begin(&json, "groups");
    for (size_t i = 0; i < groups->list.count; ++i) {
        const struct message_group *const group = group_at(groups, i);

        lq_json_object_begin(&json, NULL);
        lq_json_text_or_null(&json, "key", *group->key ? group->key : NULL);
        lq_json_count(&json, "messages", group->count);
        lq_json_count(&json, "origin_inferred", group->inferred);
        write_time(&json, "oldest", group->oldest);
        write_time(&json, "newest", group->newest);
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
    const enum lq_status status = collect(&groups);

    if (status != LQ_OK) {
        return status;
    }
    return as_json ? write_json(&groups, sink) : write_table(&groups, sink);
}
