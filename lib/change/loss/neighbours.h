/* The messages that another team's queue stops getting. Does no I/O. */
#ifndef LQ_LOSS_NEIGHBOURS_H
#define LQ_LOSS_NEIGHBOURS_H

#include "core/base/diag.h"
#include "core/model/topology.h"
#include "core/state/live.h"

/*
 * Adds an error for each exchange that, replaced or under another policy, no
 * longer brings a neighbour all that it did. It only warns if a new type begins
 * to honour the key or headers that a neighbour's binding asks for. `before`
 * and `after` are the virtual host before and after the whole run; an exchange
 * counts as replaced unless both have the very same object. `earlier` is the
 * plan of '--against', or NULL. Returns whether it has added an error.
 */
bool lq_refuse_lost_routes(const struct lq_topology *plan,
                           const struct lq_topology *earlier,
                           const struct lq_live *before,
                           const struct lq_live *after, struct lq_diags *diags);

#endif
