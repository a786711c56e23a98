/*
 * Replaces the exchanges that differ from the plan. Deleting an exchange
 * deletes its bindings, and those of other teams are in no file. So each is
 * first copied to a backup exchange, from which any later run restores it.
 *
 * The backup is internal and has the former type, so it routes nothing that the
 * exchange did not. Its bindings also keep an auto-delete source alive.
 */
#ifndef LQ_MIGRATE_EXCHANGE_CHANGE_H
#define LQ_MIGRATE_EXCHANGE_CHANGE_H

#include "change/migrate/plan.h"
#include "change/steps/backup.h"

struct lq_exchange_changes {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *session;
    const struct lq_migration_input *input;
    bool removes_extras;   /* a further argument is a reason to replace */
    bool forces_owner;     /* LILYQ_OPTION_FORCE_OWNER */
    struct lq_array items; /* struct lq_exchange_change * */
    struct lq_live before; /* the session's `live` without the changes */
};

/*
 * Finds the changes and appends their steps, which must be the first of the
 * run. The session's `live` becomes what these steps leave. Each reason to
 * refuse is an error; the status is one of transfer/session.h.
 */
enum lq_status lq_exchanges_plan(struct lq_exchange_changes *changes,
                                 struct lq_steps *out) LQ_CHECK;

/* Adds an error for each queue whose dead letters could find an exchange gone.
 */
enum lq_status
lq_exchanges_count(const struct lq_exchange_changes *changes) LQ_CHECK;

/*
 * Appends the steps that a later reading of the broker still needs, and changes
 * `live` likewise. For a `rollback`, they delete no exchange but the backups:
 * an old or a new exchange gets its bindings.
 */
void lq_exchanges_plan_rest(const struct lq_exchange_changes *changes,
                            struct lq_live *live, bool rollback,
                            struct lq_steps *out);

/* Whether the steps that were taken have left each exchange its bindings. */
bool lq_exchanges_are_bound(const struct lq_exchange_changes *changes);

/* Has the broker accept each new declaration, under another name. */
enum lq_status
lq_exchanges_try(const struct lq_exchange_changes *changes) LQ_CHECK;

/*
 * exchange_check.c: adds an error for each reason not to delete the exchange,
 * and sets `sources`. The session's `live` has all its bindings.
 */
enum lq_status lq_exchange_check(const struct lq_exchange_changes *changes,
                                 struct lq_exchange_change *change,
                                 const struct lq_policies *policies) LQ_CHECK;

#endif
