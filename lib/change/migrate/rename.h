/* The queues that have another name in the file than on the broker. */
#ifndef LQ_MIGRATE_RENAME_H
#define LQ_MIGRATE_RENAME_H

#include "change/migrate/plan.h"
#include "compare/vhosts/wanted.h"

struct lq_rename {
    const char *old_name; /* on the broker */
    const char *new_name; /* in the file */
    /* It is a queue's `renamed_from`, which holds for that vhost alone, and
       may stay in the file when the old queue is gone. */
    bool in_file;
};

/*
 * Whether a plan declares the new queue, and its files lack the old queue. For
 * a pair that is `in_file`, that queue must have the `renamed_from`.
 */
bool lq_rename_applies(const struct lq_rename *pair,
                       const struct lq_topology *plan);

/*
 * Reads LILYQ_OPTION_RENAMES, which may be NULL, and then each `renamed_from`
 * of the `vhosts`, into an array of struct lq_rename. Each pair of the option
 * must apply to one vhost at least, and agree with the files there. LQ_OK,
 * LQ_NOMEM, or LQ_INVALID with an error for each bad pair.
 */
enum lq_status lq_renames_read(const char *text, const struct lq_vhost *vhosts,
                               struct lq_diags *diags,
                               struct lq_array *out) LQ_CHECK;

/*
 * Fills in `input->renames` with the `pairs` that apply to its plan, and the
 * dead-letter queues of renamed entries. Warns of a pair that changes nothing,
 * unless it is `in_file`.
 */
void lq_renames_find(const struct lq_array *pairs,
                     struct lq_migration_input *input, struct lq_diags *diags);

/* Adds an error for each obstacle that only a rename has. */
void lq_rename_check(const struct lq_migration_input *input,
                     const struct lq_migration *migration,
                     const struct lq_replaced *item, struct lq_diags *diags);

#endif
