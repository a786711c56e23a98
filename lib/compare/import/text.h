#ifndef LQ_IMPORT_TEXT_H
#define LQ_IMPORT_TEXT_H

#include "compare/import/import.h"
#include "core/base/buffer.h"

/* Adds a printable text in lines that begin with '#', broken between words. */
void lq_import_comment(struct lq_buffer *buffer, const char *text);

/* One entry as INI, without remarks and with all of its values. */
const char *lq_import_entry_text(const struct lq_import_entry *entry,
                                 struct lq_arena *arena);

#endif
