/* Turns classic queues into quorum queues, for 'export --to-quorum'. */
#ifndef LQ_EXPORT_QUORUM_H
#define LQ_EXPORT_QUORUM_H

#include "compare/records/records.h"
#include "core/base/diag.h"

/* What a conversion does about the default queue type of a virtual host. */
struct lq_conversion {
    bool sets_default;   /* LILYQ_OPTION_DEFAULT_TYPE */
    bool forces_default; /* LILYQ_OPTION_FORCE_DEFAULT_TYPE */
};

/* What a topology does not show, but may keep a queue from being replaced. */
struct lq_quorum_source {
    struct lq_array ignores;   /* struct lq_json_ignore, of the files */
    struct lq_map readings;    /* of a broker: struct lq_live, by vhost */
    struct lq_records records; /* of files, for their shovels */
    struct lq_conversion conversion;
};

/*
 * Converts the queues and policies of each virtual host in a list, and the
 * operator policies among the "parameters" of `records`; a new default type
 * goes into its "vhosts". A queue without x-queue-type counts as classic, and
 * one that sync would refuse to replace stays so. Warns of each queue that
 * stays classic, and of what changes in behaviour. Returns a new list to be
 * rendered as definitions; the arena of `diags` notes a lack of memory.
 */
const struct lq_topology *
lq_convert_to_quorum(const struct lq_topology *first,
                     const struct lq_quorum_source *source, json_t *records,
                     struct lq_diags *diags);

#endif
