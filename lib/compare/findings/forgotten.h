/* Finds the names in `forget` that protect nothing. Does no I/O. */
#ifndef LQ_COMPARE_FORGOTTEN_H
#define LQ_COMPARE_FORGOTTEN_H

#include "core/base/diag.h"
#include "core/model/topology.h"

/* The name of an object or an entry that a run deletes or retires. */
struct lq_deleted_name {
    const char *name;
    const char *vhost;
};

/*
 * Warns of each name that the files of a plan forget, but that no object has in
 * any of the `readings`, which are const struct lq_live *. The warning gives
 * the nearest name that an object has. It is an error, and the result is false,
 * if only quotes, commas, blanks or letter case keep the name from matching a
 * struct lq_deleted_name of `deleted`.
 */
bool lq_check_forgotten(const struct lq_topology *plan,
                        const struct lq_array *readings,
                        const struct lq_array *deleted, struct lq_diags *diags);

#endif
