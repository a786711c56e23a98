/* The entries that the command import takes from what a broker holds. */
#ifndef LQ_IMPORT_READ_H
#define LQ_IMPORT_READ_H

#include "compare/import/import.h"

/*
 * Finds the entries, or those of `queues` (up to a NULL; NULL: all). LQ_OK;
 * LQ_INVALID with an error if there are none, or too many; or LQ_NOMEM.
 */
enum lq_status lq_import_read(const struct lq_live *live,
                              const char *const *queues, struct lq_diags *diags,
                              struct lq_import *out) LQ_CHECK;

#endif
