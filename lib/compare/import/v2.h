#ifndef LQ_IMPORT_V2_H
#define LQ_IMPORT_V2_H

#include "compare/import/import.h"
#include "core/base/map.h"

/*
 * Adds the entries that v2 declared. `taken` gets the names of all their
 * queues, and of those that entries left which are gone. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_import_v2(struct lq_import *import,
                            struct lq_map *taken) LQ_CHECK;

#endif
