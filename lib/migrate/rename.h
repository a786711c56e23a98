/* The queues that have another name in the file than on the broker. */
#ifndef LQ_MIGRATE_RENAME_H
#define LQ_MIGRATE_RENAME_H

#include "vhosts/wanted.h"

struct lq_rename {
    const char *old_name; /* on the broker */
    const char *new_name; /* in the file */
};

/* Whether a plan declares the new queue, and its files lack the old queue. */
bool lq_rename_applies(const struct lq_rename *pair,
                       const struct lq_topology *plan);

/*
 * Reads LILYQ_OPTION_RENAMES, which may be NULL, into an array of struct
 * lq_rename. Each pair must apply to one of the `vhosts` at least. LQ_OK,
 * LQ_NOMEM, or LQ_INVALID with an error for each bad pair.
 */
enum lq_status lq_renames_read(const char *text, const struct lq_vhost *vhosts,
                               struct lq_diags *diags,
                               struct lq_array *out) LQ_CHECK;

#endif
