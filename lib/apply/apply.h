/* The command apply. */
#ifndef LQ_APPLY_APPLY_H
#define LQ_APPLY_APPLY_H

#include "apply/over_http.h"
#include "apply/policies.h"
#include "apply/topology.h"
#include "vhosts/wanted.h"

struct lq_apply_request {
    const struct lq_wanted *wanted; /* with a plan */
    const struct lilyq_connection *connection;
    const struct lilyq_apply_options *options;
    const struct lilyq_hooks *hooks; /* may be NULL */
    const char *expect_dropped;      /* see lq_drop_consent_read() */
    struct lq_records_job records;   /* only its options */
    lq_definitions_fn *render_definitions;
    /* The rest is for sync; apply alone leaves it zeroed. */
    bool
        updates_policies; /* of definitions, even without `options->policies` */
    /*
     * The set of the vhosts whose topology migrate deploys, by name or else "".
     * It gets only the checks that migrate lacks, and no write.
     */
    const struct lq_map *migrated;
    uint64_t
        dropped; /* messages that migrate's policies drop in those vhosts */
    /* Sees the outcomes after the checks. Only LQ_OK lets the writes begin. */
    enum lq_status (*review)(void *reviewer,
                             const struct lq_apply_report *report,
                             const struct lq_records_job *records);
    void *reviewer;
};

/* Whether a request leaves the topology of a vhost to migrate. */
bool lq_is_migrated(const struct lq_apply_request *request,
                    const struct lq_vhost *vhost);

/*
 * Gives the broker all that is wanted, unless something is in the way. Never
 * deletes. Fills in `out`, but for LQ_NOMEM at the very start. LQ_OK,
 * LQ_INVALID, LQ_REFUSED (a conflict, a failure or a stop), LQ_LOST, LQ_IO or
 * LQ_NOMEM.
 */
enum lq_status lq_apply(const struct lq_apply_request *request,
                        struct lq_diags *diags,
                        struct lq_apply_report *out) LQ_CHECK;

#endif
