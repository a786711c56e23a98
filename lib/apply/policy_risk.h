/* Finds the queues from which new policies could remove messages. No I/O. */

#ifndef LQ_APPLY_POLICY_RISK_H
#define LQ_APPLY_POLICY_RISK_H

#include "apply/apply.h"

/* What a queue must have too much of to lose messages. */
enum lq_risk_measure {
    LQ_RISK_MESSAGES,
    LQ_RISK_BYTES,
    LQ_RISK_HELD /* dead letters that wait for their target */
};

/* A setting of an existing queue that becomes stricter. */
struct lq_policy_risk {
    const struct lq_live_queue *queue;
    size_t policy;   /* the index of the policy that causes it */
    const char *key; /* of the setting */
    enum lq_risk_measure measure;
    uint64_t most; /* that the queue can keep */
};

/*
 * Lists the risks of the defined policies that a job is to set, for every queue
 * of the virtual host. Policies are set one at a time, so each state on the way
 * counts; so does each policy that may win a tie. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_policy_risks(const struct lq_policy_job *job,
                               const struct lq_live *live,
                               struct lq_array *out) LQ_CHECK;

#endif
