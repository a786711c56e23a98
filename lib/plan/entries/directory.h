/* Finds the entry files of a directory. */
#ifndef LQ_CONFIG_DIRECTORY_H
#define LQ_CONFIG_DIRECTORY_H

#include "core/base/diag.h"

#include <stdbool.h>

/* Follows symbolic links. */
bool lq_is_directory(const char *path);

/*
 * Fills `out` with the paths (const char *) of the .ini, .json and .toml files
 * in a directory, ordered by their bytes. Hidden files and subdirectories are
 * skipped. LQ_OK; LQ_IO with an error, also if there are none; or LQ_NOMEM.
 */
enum lq_status lq_list_entry_files(const char *path, struct lq_diags *diags,
                                   struct lq_array *out) LQ_CHECK;

#endif
