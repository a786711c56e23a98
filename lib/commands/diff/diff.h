/* The command diff. */
#ifndef LQ_DIFF_DIFF_H
#define LQ_DIFF_DIFF_H

#include "compare/vhosts/earlier.h"
#include "compare/vhosts/survey.h"
#include "output/diff.h"

struct lq_diff_request {
    const struct lq_wanted *wanted; /* with a plan */
    const struct lilyq_source *source;
    const struct lq_earlier *earlier; /* that of `source`, read; or NULL */
    /* What the caller has read from `source` already; or NULL. */
    const struct lq_live *live;
    /* Of the source's connection, if the caller has opened it; or NULL. */
    const struct lq_survey *survey;
    const struct lilyq_hooks *hooks; /* may be NULL */
    bool owns_vhost;
    bool partial_input; /* it lacks entries, so none is reported as gone */
};

/* What a comparison with a plan needs to read of its vhost. */
struct lq_live_wants lq_diff_wants(const struct lq_topology *plan);

/* By the name of an entry: why its comment accepts the bindings of others. */
struct lq_map lq_accepting_entries(const struct lq_wanted *wanted,
                                   struct lq_arena *arena);

/*
 * Compares all that is wanted with the source, and appends the commands that
 * end the drift, as struct lilyq_command, unless `commands` is NULL. Changes
 * nothing on a broker. LQ_OK, also with drift; LQ_INVALID, LQ_IO, LQ_REFUSED,
 * LQ_LOST or LQ_NOMEM.
 */
enum lq_status lq_find_drift(const struct lq_diff_request *request,
                             struct lq_diags *diags,
                             struct lq_diff_document *out,
                             struct lq_array *commands) LQ_CHECK;

/*
 * The findings of lq_find_drift() for one vhost that holds `live`, without
 * advice or I/O. `is_declared` saves time if lq_diff() would find nothing.
 */
enum lq_status lq_find_drift_in(const struct lq_diff_request *request,
                                const struct lq_vhost_pair *pair,
                                const struct lq_live *live, bool is_declared,
                                struct lq_diags *diags,
                                struct lq_diff *out) LQ_CHECK;

/*
 * The findings for a vhost that holds `live`, of which some may suggest a
 * rename: see lq_suggest_renames(). With '--only', the old queue may be any,
 * but the new queue is a chosen one. The `plan` has the renames that the files
 * revert. Does no I/O, and warns of nothing. All is in the arena of `live`.
 */
struct lq_diff_document lq_find_renames(const struct lq_wanted *wanted,
                                        const struct lq_vhost *vhost,
                                        const struct lq_live *live,
                                        bool owns_vhost);

#endif
