#ifndef LQ_IMPORT_TEXT_H
#define LQ_IMPORT_TEXT_H

#include "compare/import/import.h"
#include "core/base/buffer.h"

/* Adds a printable text in lines that begin with '#', broken between words. */
void lq_import_comment(struct lq_buffer *buffer, const char *text);

/*
 * A name as the value of a key: in quotes, if it would be misread without them.
 * NULL if no quotes help.
 */
const char *lq_import_quoted(const char *name, struct lq_arena *arena);

/* One entry as INI, without remarks and with all of its values. */
const char *lq_import_entry_text(const struct lq_import_entry *entry,
                                 struct lq_arena *arena);

#endif
