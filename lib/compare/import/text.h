#ifndef LQ_IMPORT_TEXT_H
#define LQ_IMPORT_TEXT_H

#include "compare/import/import.h"

/* One entry as INI, without remarks and with all of its values. */
const char *lq_import_entry_text(const struct lq_import_entry *entry,
                                 struct lq_arena *arena);

#endif
