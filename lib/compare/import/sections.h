/* Writes an entry's further bindings as [bindings:NAME] and [exchange:NAME]. */
#ifndef LQ_IMPORT_SECTIONS_H
#define LQ_IMPORT_SECTIONS_H

#include "compare/import/import.h"
#include "core/base/buffer.h"

/* The set of the exchanges that the entries without an obstacle declare. */
struct lq_map lq_import_exchanges(const struct lq_import *import);

/*
 * Names a binding that no section can have, from an exchange that the file
 * binds the queue to: sync deletes such a binding. NULL: there is none.
 */
const char *lq_import_lost_binding(const struct lq_import_entry *entry,
                                   struct lq_arena *arena);

/*
 * Adds the sections of an entry to `buffer`, as comments if the entry has an
 * obstacle. A comment names each binding that no section can have. `declared`
 * begins as lq_import_exchanges(), and gets the exchanges that are written.
 */
void lq_import_add_sections(const struct lq_import *import,
                            const struct lq_import_entry *entry,
                            struct lq_map *declared, struct lq_buffer *buffer);

#endif
