/* Prunes the users, permissions, limits and parameters of a whole file. */
#ifndef LQ_PRUNE_RECORDS_H
#define LQ_PRUNE_RECORDS_H

#include "change/prune/plan.h"
#include "change/steps/plan.h"
#include "compare/vhosts/survey.h"
#include "messages/transfer/session.h"

/*
 * Appends the steps that delete what is left over once `earlier` are taken,
 * unless a message or a login needs it. `against` may be NULL; `about` only
 * says what to keep. Changes nothing. Returns as in transfer/session.h, or
 * LQ_INVALID.
 */
enum lq_status lq_prune_records_plan(const struct lq_survey *survey,
                                     const struct lq_earlier *against,
                                     const struct lq_prune_case *about,
                                     const struct lq_steps *earlier,
                                     struct lq_steps *out) LQ_CHECK;

/*
 * Takes such steps through a session that is not connected, verifies them, and
 * adds them to the report of `plan`.
 */
enum lq_status lq_prune_records_take(struct lq_session *session,
                                     const struct lq_steps *steps,
                                     struct lq_change_plan *plan) LQ_CHECK;

#endif
