/*
 * What 'export --owner' leaves out. The next sync adopts all that the file has,
 * and deletes what the owner lists and the file lacks. So an object that the
 * owner lists stays in the file, unless it is there only for a retired queue.
 *
 * These are left out:
 *
 *  - what only other owners list, but for policies that are in force;
 *  - retired queues, with their bindings;
 *  - the owner's policies and dead-letter exchanges that serve only retired
 *    queues, but not the exchange of a delay queue;
 *  - unlisted auto-delete queues, and unlisted auto-delete exchanges whose
 *    bindings are all left out;
 *  - unlisted bindings to any of the above;
 *  - the unlisted permissions and limits of a user that is left out.
 */
#ifndef LQ_EXPORT_OWNED_H
#define LQ_EXPORT_OWNED_H

#include "compare/records/records.h"
#include "core/state/owners.h"

/* What the virtual hosts of one export share. */
struct lq_owned_export {
    const char *owner; /* NULL: nothing is left out */
    bool to_quorum;
    /* Policies and operator policies without which the file would be drift. */
    struct lq_line_set in_force;
};

/*
 * Returns the lines of the objects that the owner is not to keep, and adds to
 * `in_force`. Warnings name the objects, and the lists that cannot be read. The
 * arena notes a lack of memory.
 */
struct lq_line_set lq_omitted_lines(struct lq_owned_export *job,
                                    const struct lq_live *live,
                                    struct lq_diags *diags);

/*
 * Removes and names the records that only other owners list, and the unlisted
 * records of such users. `readings` has the struct lq_live of each vhost, which
 * lq_omitted_lines() has seen.
 */
void lq_omit_records(const struct lq_owned_export *job,
                     const struct lq_map *readings, struct lq_diags *diags,
                     struct lq_records *records);

#endif
