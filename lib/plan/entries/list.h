/*
 * The values of INI keys that are lists: items between commas, or else JSON
 * strings. An item with a blank needs the latter, since it may well be meant as
 * two items.
 */
#ifndef LQ_CONFIG_LIST_H
#define LQ_CONFIG_LIST_H

#include "plan/entries/ini_lines.h"

#include <jansson.h>

/*
 * The list in `rest`, which is all that follows the '=' in a line: without
 * blanks and the comment. No comment begins within a JSON string.
 */
struct lq_slice lq_list_text(struct lq_slice rest);

/*
 * Returns the items of a list as a JSON array that the arena owns. Items in
 * JSON may be of any type. NULL if the text is no list, or when out of memory.
 */
const json_t *lq_list_read(const char *text, struct lq_arena *arena);

/*
 * Why the list `text` in `line` can be read in two ways, to follow its key in a
 * message; or NULL. `later` has the lines after it.
 */
const char *lq_list_ambiguity(const char *text, const struct lq_line *line,
                              struct lq_lines later, struct lq_arena *arena);

#endif
