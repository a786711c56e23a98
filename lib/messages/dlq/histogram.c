#include "messages/dlq/histogram.h"

#include <string.h>

void lq_histogram_init(struct lq_histogram *histogram, struct lq_arena *arena)
{
    lq_map_init(&histogram->by_text, arena);
    lq_array_init(&histogram->rows, sizeof(struct lq_histogram_row *));
}

void *lq_histogram_add(struct lq_histogram *histogram, const char *text,
                       size_t size)
{
    struct lq_arena *const arena = histogram->by_text.arena;
    struct lq_histogram_row *row = lq_map_get(&histogram->by_text, text);

    if (!row) {
        row = lq_alloc(arena, size);
        if (!row) {
            return NULL;
        }
        row->text = lq_strdup(arena, text);
        lq_map_keep(&histogram->by_text, row->text, row);
        lq_array_add(&histogram->rows, &row, arena);
    }
    ++row->count;
    return arena->failed ? NULL : row;
}

static int largest_first(const void *left, const void *right)
{
    const struct lq_histogram_row *const a =
        *(struct lq_histogram_row *const *)left;
    const struct lq_histogram_row *const b =
        *(struct lq_histogram_row *const *)right;

    if (a->count == b->count) {
        return strcmp(a->text, b->text);
    }
    return a->count < b->count ? 1 : -1;
}

void lq_histogram_sort(struct lq_histogram *histogram)
{
    lq_array_sort(&histogram->rows, largest_first);
}
