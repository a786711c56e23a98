#ifndef LQ_IMPORT_FOREIGN_H
#define LQ_IMPORT_FOREIGN_H

#include "compare/import/import.h"

struct lq_map;

/*
 * Adds an entry for each queue that has retries or dead letters of another kind
 * than v2's, whoever declared them. Queues in `taken` are left out. LQ_OK or
 * LQ_NOMEM.
 */
enum lq_status lq_import_foreign(struct lq_import *import,
                                 const struct lq_map *taken) LQ_CHECK;

#endif
