#include "output/grid.h"

#include "core/base/quantity.h"
#include "core/base/text.h"

#include <string.h>

/* Characters on a terminal, as far as code points tell. */
static size_t width_of(const char *text)
{
    return lq_columns(text, strlen(text));
}

struct lq_grid lq_grid_of(const struct lq_column *columns, size_t count)
{
    struct lq_grid grid = {.columns = columns, .count = count};

    for (size_t c = 0; c < count; ++c) {
        grid.widths[c] = width_of(columns[c].head);
        grid.shown[c] = columns[c].stays;
    }
    return grid;
}

void lq_grid_measure(struct lq_grid *grid, const char *const *cells)
{
    for (size_t c = 0; c < grid->count; ++c) {
        grid->widths[c] = (size_t)lq_max(grid->widths[c], width_of(cells[c]));
        grid->shown[c] |= *cells[c] && strcmp(cells[c], LQ_CELL_UNKNOWN) != 0;
    }
}

void lq_grid_write(const struct lq_grid *grid, struct lq_writer *writer,
                   const char *const *cells)
{
    size_t owed = 0; /* blanks, written once something follows */

    for (size_t c = 0; c < grid->count; ++c) {
        const bool is_number = grid->columns[c].is_number;
        const size_t pad = grid->widths[c] - width_of(cells[c]);

        if (!grid->shown[c]) {
            continue;
        }
        owed += is_number ? pad : 0;
        if (*cells[c]) {
            for (; owed > 0; --owed) {
                lq_write_text(writer, " ");
            }
            lq_write_text(writer, cells[c]);
        }
        owed += 2 + (is_number ? 0 : pad);
    }
    lq_write_text(writer, "\n");
}

void lq_grid_begin(const struct lq_grid *grid, struct lq_writer *writer)
{
    const char *heads[LQ_COLUMNS_MAX] = {NULL};

    for (size_t c = 0; c < grid->count; ++c) {
        heads[c] = grid->columns[c].head;
    }
    lq_grid_write(grid, writer, heads);
}
