/* Puts queues back in service after a migration that could not finish. */
#ifndef LQ_MIGRATE_ROLLBACK_H
#define LQ_MIGRATE_ROLLBACK_H

#include "change/migrate/exchange_change.h"
#include "change/migrate/plan.h"
#include "change/steps/execute.h"
#include "change/steps/hold.h"
#include "messages/transfer/session.h"

struct lq_rollback {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *failed; /* the migration's; the rollback closes it */
    const struct lq_execution *execution; /* that has failed */
    const struct lq_migration *migration;
    const struct lq_exchange_changes *exchanges;
    /* Of the failed run. The rollback ends it once nothing is missing. */
    struct lq_hold hold;
    const char *lock_holder;           /* NULL: take no locks */
    const struct lq_queue *unverified; /* of the failed lq_execution */
    struct lq_map renames; /* those that have begun, as in lq_migration_input */
    /* Results. */
    bool in_service; /* all is bound, and each queue has its messages */
    bool complete;   /* and no temporary queue is left */
    size_t deserted; /* queues whose closed consumers have not returned */
    /* Those of them whose application has a new queue, which may not fit it. */
    size_t locked_out;
    uint64_t moved;
    uint64_t duplicates;
};

/*
 * Connects again, since the failure may have been the connection's, and takes
 * the way back from what is then live. It tries every URL until the queues are
 * in service, and all once more if a connection breaks. The `stop` hook does
 * not end it. What goes wrong is an error in the failed session's diags.
 */
void lq_roll_back(struct lq_rollback *rollback);

#endif
