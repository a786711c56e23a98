/* The empty keys of the files that a new type of exchange honours. No I/O. */
#ifndef LQ_LOSS_EMPTY_KEYS_H
#define LQ_LOSS_EMPTY_KEYS_H

#include "core/base/diag.h"
#include "core/model/topology.h"
#include "core/state/live.h"

/*
 * Adds an error for each binding of `plan` that keeps the empty key while its
 * exchange begins to route by key, unless its destination has a key too.
 * `before` and `after` are the virtual host before and after the whole run.
 * Returns whether it has added an error.
 */
bool lq_refuse_empty_keys(const struct lq_topology *plan,
                          const struct lq_live *before,
                          const struct lq_live *after, struct lq_diags *diags);

#endif
