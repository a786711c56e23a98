/* A table for people: columns as wide as what is in them. */
#ifndef LQ_RENDER_GRID_H
#define LQ_RENDER_GRID_H

#include "core/base/writer.h"

#include <stdbool.h>
#include <stddef.h>

/* A cell that says nothing. */
#define LQ_CELL_UNKNOWN "-"

struct lq_column {
    const char *head;
    bool is_number; /* its cells end at the same place */
    bool stays;     /* also when no row says anything in it */
};

#define LQ_COLUMNS_MAX 13

struct lq_grid {
    const struct lq_column *columns;
    size_t count; /* of columns; at most LQ_COLUMNS_MAX */
    size_t widths[LQ_COLUMNS_MAX];
    bool shown[LQ_COLUMNS_MAX];
};

struct lq_grid lq_grid_of(const struct lq_column *columns, size_t count);

/* Makes room for a row; to be done with all of them before any is written. */
void lq_grid_measure(struct lq_grid *grid, const char *const *cells);

/* Writes the heads, or a row. */
void lq_grid_begin(const struct lq_grid *grid, struct lq_writer *writer);
void lq_grid_write(const struct lq_grid *grid, struct lq_writer *writer,
                   const char *const *cells);

#endif
