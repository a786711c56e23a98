/* The command migrate. */
#ifndef LQ_MIGRATE_MIGRATE_H
#define LQ_MIGRATE_MIGRATE_H

#include "migrate/job.h"
#include "migrate/rename.h"
#include "policy/own_policies.h"

struct lq_migrate_request {
    const struct lq_policy_wants *policies; /* lilyq's own; NULL: none */
    const char *expect_dropped;             /* see lq_drop_consent_read() */
    uint64_t *dropped; /* `counted` of struct lq_drop_consent */
    bool publishers_stopped;
    /*
     * Replaces an exchange for a further argument that is in nobody's way too.
     * Not for the command migrate: in such a job, which releases have run,
     * `publishers_stopped` has not meant the publishers of exchanges.
     */
    bool removes_extras;
    bool updates_policies; /* of definitions, even without `policies` */
    /* Of lq_renames_read(); those that apply to the plan are carried out. */
    struct lq_array renames;
    /* Tells the user of the risks, just before the first step. */
    void (*announce)(const struct lq_steps_document *about,
                     const struct lilyq_hooks *hooks, struct lq_arena *arena);
};

/*
 * Replaces the exchanges and queues that differ from the plan, and keeps their
 * bindings and messages.
 * Fills in the job's `document`, and returns as lilyq_migrate().
 */
enum lq_status lq_migrate(struct lq_steps_job *job,
                          const struct lq_migrate_request *request) LQ_CHECK;

#endif
