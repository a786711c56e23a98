/* Counts messages by a text, such as their reason. */
#ifndef LQ_DLQ_HISTOGRAM_H
#define LQ_DLQ_HISTOGRAM_H

#include "core/base/map.h"

struct lq_histogram_row {
    const char *text;
    size_t count;
};

/* Zeroed, it has no rows. */
struct lq_histogram {
    struct lq_map by_text;
    struct lq_array rows; /* struct lq_histogram_row * */
};

void lq_histogram_init(struct lq_histogram *histogram, struct lq_arena *arena);

/*
 * Counts a text, and returns its row; NULL when out of memory. A new row has a
 * copy of the text, and `size` bytes, so that it can begin a larger struct.
 */
void *lq_histogram_add(struct lq_histogram *histogram, const char *text,
                       size_t size);

/* Puts the most frequent first, and equally frequent ones in text order. */
void lq_histogram_sort(struct lq_histogram *histogram);

static inline const struct lq_histogram_row *
lq_histogram_at(const struct lq_histogram *histogram, size_t index)
{
    return lq_array_pointer(&histogram->rows, index);
}

#endif
