/* Reads the names that JSON documents and [broker] retire or forget. */
#ifndef LQ_CONFIG_REMOVALS_H
#define LQ_CONFIG_REMOVALS_H

#include "core/json/parse.h"
#include "core/model/removal.h"
#include "plan/entries/load.h"

/*
 * Appends the struct lq_removal of a JSON document, and reports those that are
 * wrong. Errors of syntax are left to the document's reader.
 */
void lq_removals_read_json(const struct lq_json_source *source,
                           struct lq_diags *diags, struct lq_array *out);

/*
 * Collects those of all loaded files; the environment's add to those of
 * [broker]. `from_vhost`, or NULL, is the only vhost of the files that counts.
 * NULL when out of memory.
 */
const struct lq_removals *lq_config_removals(const struct lq_config *config,
                                             const char *from_vhost,
                                             struct lq_diags *diags);

/* Adds an error for each name that contradicts a plan, or another name. */
void lq_removals_check(const struct lq_topology *plan, struct lq_diags *diags);

#endif
