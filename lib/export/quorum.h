/* Turns classic queues into quorum queues, for 'export --to-quorum'. */
#ifndef LQ_EXPORT_QUORUM_H
#define LQ_EXPORT_QUORUM_H

#include "base/diag.h"
#include "model/topology.h"
#include "json/value.h"

/*
 * Converts the queues and policies of each virtual host in a list, and the
 * operator policies among the "parameters" of `records`, which may be NULL. A
 * queue without x-queue-type counts as classic. Warns of each queue that stays
 * classic, and of what changes in behaviour. Returns a new list to be rendered
 * as definitions; the arena of `diags` notes a lack of memory.
 */
const struct lq_topology *lq_convert_to_quorum(const struct lq_topology *first,
                                               json_t *records,
                                               struct lq_diags *diags);

#endif
