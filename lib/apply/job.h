/* Shared by the files of this folder. */
#ifndef LQ_APPLY_JOB_H
#define LQ_APPLY_JOB_H

#include "apply/topology.h"
#include "broker/broker.h"

/*
 * What is planned, and what becomes of it. After lq_job_compare(), a managed
 * resource that is LQ_NOT_DONE is missing, or not known to be there.
 */
struct lq_job {
    struct lq_stages stages;
    const struct lq_apply_options *options;
    const struct lq_topology *plan;
    struct lq_apply_report *report;
    /* parallel to the plan's: whether it may be there, unseen */
    bool *unseen_exchanges;
    bool *unseen_queues;
    bool shows_bindings; /* the source does */
    bool conflict;       /* something is there, but not as planned */
    bool failed;         /* something was refused */
};

static inline bool lq_is_managed(enum lq_ownership ownership)
{
    return ownership == LQ_FRAMEWORK_MANAGED;
}

/*
 * topology.c: the steps of lq_declare(), for a caller that sets policies in
 * between. The first begins a job whose `stages.broker`, `stages.diags`,
 * `options`, `plan` and `report` are set, and compares: see lq_job_compare().
 */
enum lq_status lq_job_check(struct lq_job *job) LQ_CHECK;

/* topology.c: lq_job_declare() of only what belongs to these routes. */
enum lq_status
lq_job_declare_routes(struct lq_job *job,
                      const struct lq_policy_routes *routes) LQ_CHECK;

/* topology.c: gives the report the ending for that status. */
void lq_job_end(struct lq_job *job, enum lq_status status);

/* topology.c: whether one of the outcomes has that result. */
bool lq_any_outcome(const struct lq_outcome *outcomes, size_t count,
                    enum lq_result result);

/* topology.c: whether an exchange, queue or binding has that result. */
bool lq_job_has(const struct lq_job *job, enum lq_result result);

/* Whether a request with this result has, or may have, changed the broker. */
bool lq_is_write(enum lq_result result);

/*
 * Makes a denial the outcome of what was requested, and reports it.
 */
void lq_job_deny(struct lq_job *job, const struct lq_request *request,
                 const struct lq_answer *answer, struct lq_outcome *outcome);

/*
 * findings.c: compares the plan with what is live, from the options or from the
 * broker itself, and turns the findings into outcomes. Creates nothing.
 * LQ_REFUSED when there are conflicts, something external is missing or a stop
 * ends it; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_job_compare(struct lq_job *job) LQ_CHECK;

/*
 * declare.c: declares what is missing. LQ_REFUSED when a stop or a denial ends
 * it; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_job_declare(struct lq_job *job) LQ_CHECK;

/* declare.c: marks what is missing as pending: LQ_OK or LQ_NOMEM. */
enum lq_status lq_job_leave_pending(struct lq_job *job) LQ_CHECK;

/* limits.c: fails the missing objects that the broker is known to refuse. */
void lq_job_check_limits(struct lq_job *job);

/*
 * durable.c: waits once for all new quorum queues, the last of which was
 * declared at that lq_now_millis(). The status of lq_stages_run().
 */
enum lq_status lq_job_await_durable(struct lq_job *job,
                                    uint64_t declared_at) LQ_CHECK;

/* limits.c: the type that a new queue gets; NULL: an unknown default. */
const char *lq_job_queue_type(const struct lq_job *job,
                              const struct lq_queue *queue);

#endif
