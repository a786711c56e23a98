/* Prunes the users, permissions, limits and parameters of a whole file. */
#ifndef LQ_PRUNE_RECORDS_H
#define LQ_PRUNE_RECORDS_H

#include "prune/plan.h"
#include "steps/plan.h"
#include "transfer/session.h"
#include "vhosts/survey.h"

struct lq_prune_records {
    const struct lq_survey *survey;
    const struct lq_earlier *against;  /* or NULL */
    const struct lq_prune_case *about; /* says what to keep; it has no vhost */
    const struct lq_steps *earlier;    /* steps that are taken before these */
};

/*
 * Appends the steps that delete what is left over, unless a message or a login
 * needs it. Changes nothing. Returns as in transfer/session.h, or LQ_INVALID.
 */
enum lq_status lq_prune_records_plan(const struct lq_prune_records *job,
                                     struct lq_steps *out) LQ_CHECK;

/*
 * Takes such steps through a session that is not connected, verifies them, and
 * adds them to the report of `plan`.
 */
enum lq_status lq_prune_records_take(struct lq_session *session,
                                     const struct lq_steps *steps,
                                     struct lq_change_plan *plan) LQ_CHECK;

#endif
