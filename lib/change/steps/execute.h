/*
 * Runs the steps of a migration, a rollback or a prune. Consecutive steps of
 * one kind form a stage, and share its requests and waits.
 */
#ifndef LQ_STEPS_EXECUTE_H
#define LQ_STEPS_EXECUTE_H

#include "change/loss/loss.h"
#include "change/steps/hold.h"
#include "change/steps/seen.h"
#include "change/steps/step.h"
#include "messages/transfer/inspect.h"

/* The longest wait for the node of the API to learn of a step. */
#define LQ_STEP_LAG_MILLIS 5000

/* What is known of the deletion of a queue. */
enum lq_deleted {
    LQ_NOT_DELETED,   /* no request was sent, or the broker refused it */
    LQ_MAYBE_DELETED, /* the request got no answer, or the broker failed */
    LQ_DELETED
};

struct lq_flows;
struct lq_policy_job;

struct lq_execution {
    /* Set by the caller, who zeroes the rest. */
    struct lq_session *session; /* its `live` is what the steps came from */
    const struct lq_steps *steps;
    struct lq_policy_job *policies; /* for LQ_STEP_SET_POLICY */
    /*
     * Judges the backlog that a move to a temporary queue has measured, before
     * `queue` is deleted. Steps without such a move need neither member.
     */
    enum lq_status (*check_backlog)(struct lq_flows *flows, const char *queue,
                                    const struct lq_inspection *moved,
                                    struct lq_session *session);
    struct lq_flows *flows;
    uint64_t wait_millis; /* for a queue to empty itself; 0: the default */
    bool closes_busy;     /* consumers that do not get idle are closed anyway */
    bool publishers_stopped; /* those that send by name, says the user */
    struct lq_hold hold;     /* of publishers; the caller sets its `command` */
    bool logs_transitions;   /* of the switches of --live, as notices */
    /* A refused step stops no other queue, and buckets are not waited for. */
    bool rollback;
    /* A message in a queue that `may_retire` ends the steps without an error.
     */
    bool may_stop;
    /* With that, a set that gets the delay queues which outlast their wait. */
    struct lq_map *fed;
    /* Results, valid whatever the status. */
    /* Steps; from the first on, but within handovers and groups of moves. */
    size_t done;
    uint64_t moved; /* messages that reached a queue that is not temporary */
    uint64_t duplicates; /* upper bound */
    bool has_loss;       /* a count has found messages missing */
    bool has_filled;     /* that has happened; the status is LQ_REFUSED */
    bool in_service;     /* all steps but waits and deletions are done */
    const struct lq_queue *unverified; /* as in struct lq_deletion, or NULL */
    /* Private. */
    struct lq_map queues; /* struct lq_queue_run by name */
    struct lq_seen seen;
    size_t replaced;         /* queues that the steps put back in service */
    size_t finished;         /* and have, so far */
    bool lets_messages_move; /* a rollback has come to its first move */
};

/* LQ_OK once all steps are done without a loss, or a status of
 * transfer/session.h. */
enum lq_status lq_execute(struct lq_execution *execution) LQ_CHECK;

/* After lq_execute(): whether it has deleted a queue that a step names. */
enum lq_deleted lq_execution_deleted(const struct lq_execution *execution,
                                     const char *queue);

#endif
