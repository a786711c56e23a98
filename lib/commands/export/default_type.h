/* Writes quorum as the default queue type, for 'export --default-type'. */
#ifndef LQ_EXPORT_DEFAULT_TYPE_H
#define LQ_EXPORT_DEFAULT_TYPE_H

#include "commands/export/quorum.h"

/*
 * For one virtual host, whose topology was `original` and is now `converted`.
 * Returns whether quorum would be a new default, and no delay queue is known to
 * be in its way. If the conversion asks for the default, writes it into the
 * "vhosts" of `records` and names the type of each queue that stays classic, or
 * says why it does not: with an error if the virtual host has no name.
 */
bool lq_convert_default_type(const struct lq_topology *original,
                             struct lq_topology *converted,
                             const struct lq_quorum_source *source,
                             json_t *records, struct lq_diags *diags);

#endif
