#ifndef LQ_APPLY_APPLY_H
#define LQ_APPLY_APPLY_H

#include "apply/policy_order.h"
#include "base/diag.h"
#include "broker/broker.h"
#include "broker/client.h"
#include "lilyq.h"
#include "live/live.h"
#include "model/topology.h"
#include "policy/conflict.h"
#include "policy/own_policies.h"

#include <stdbool.h>
#include <stddef.h>

/* What became of one resource. */
enum lq_result {
    LQ_NOT_DONE,   /* not declared: the run ended before */
    LQ_CREATED,    /* was missing, is now declared */
    LQ_EXISTING,   /* was there, and equivalent */
    LQ_ENSURED,    /* a binding declared between resources that were there:
                      AMQP does not tell whether it is new */
    LQ_DECLARED,   /* either new, or was there and equivalent */
    LQ_PENDING,    /* missing, and left missing by a dry run */
    LQ_VERIFIED,   /* external, exists */
    LQ_UNVERIFIED, /* cannot be checked, and was not declared: an external
                      binding, which may be missing; in a dry run, any binding,
                      and what came or went meanwhile */
    LQ_CONFLICT,   /* exists, but not as planned */
    LQ_FAILED,     /* refused: permission, limit, missing external, ... */
    LQ_UNCERTAIN,  /* sent, but the connection ended before an answer */
    LQ_UPDATED     /* a policy that was there, but different */
};

#define LQ_RESULT_COUNT 12

struct lq_outcome {
    enum lq_result result;
    int code;         /* AMQP reply code of a conflict or failure, HTTP status
                         of a policy's failure, otherwise 0 */
    const char *text; /* the broker's words, or NULL */
};

struct lq_records;

/* What happened, in the arena; outcomes run parallel to the topology's. */
struct lq_apply_report {
    enum lilyq_apply_mode mode;
    enum lilyq_ending ending;
    struct lq_outcome *exchanges;
    struct lq_outcome *queues;
    struct lq_outcome *bindings;
    /* lq_apply() leaves the rest alone */
    enum lilyq_cause cause;
    const struct lq_own_policies *policies; /* NULL: none were to be set */
    struct lq_outcome *policy_outcomes;     /* parallel to `policies` */
    const char *version;                    /* of the broker; NULL: not known */
    const char *broker;     /* "host:5672", printable; NULL: not connected */
    const char *vhost;      /* NULL likewise */
    const char *management; /* the API that showed what is live, or NULL */
    bool conflicts_shown;   /* the user has seen an error for each */
    /* A report on the whole file has no outcomes of its own but these. */
    struct lq_apply_report *parts; /* parallel to the list of topologies */
    size_t part_count;
    const struct lq_records *records;
    struct lq_outcome *record_outcomes; /* parallel to `records` */
    size_t record_count;
};

/* The reports on each vhost: the parts of a report, or else itself. */
static inline size_t lq_apply_part_count(const struct lq_apply_report *report)
{
    return report->parts ? report->part_count : 1;
}

static inline const struct lq_apply_report *
lq_apply_part(const struct lq_apply_report *report, size_t index)
{
    return report->parts ? &report->parts[index] : report;
}

/*
 * Begins a report in which nothing is done yet. When out of memory, it stays as
 * it is.
 */
void lq_apply_report_init(struct lq_apply_report *report,
                          const struct lq_topology *topology,
                          enum lilyq_apply_mode mode, struct lq_arena *arena);

struct lq_apply_options {
    enum lilyq_apply_mode mode;
    /*
     * All that the broker holds; if given, the only requests are declarations
     * of what is missing. NULL: the broker is asked.
     */
    const struct lq_live *live;
    size_t max_in_flight;   /* as in struct lq_batch */
    bool fail_when_blocked; /* an alarm ends the run, instead of a wait */
    bool await_durable;     /* wait until new quorum queues survive a crash */
    /* If set, gets the lq_now_millis() at which they do, in place of a wait. */
    uint64_t *durable_at;
    bool check_only; /* end after the comparison, whatever the mode */
    bool checked;    /* such a run has reported what the comparison finds */
    /*
     * With LILYQ_PREFLIGHT, called before the first declaration if there are no
     * conflicts; any status but LQ_OK ends the run. May be NULL.
     */
    enum lq_status (*before)(void *data);
    /*
     * Called after `before`, once what is missing of `routes` is declared, and
     * before the rest is. May be NULL.
     */
    enum lq_status (*after_routes)(void *data);
    const struct lq_policy_routes *routes;
    void *before_data; /* for both */
    struct lilyq_hooks hooks;
};

/*
 * Gives the broker what the topology plans, or with LILYQ_DRY_RUN finds out
 * what that would take. Unless the mode leaves that out, it compares the plan
 * with what is live first, and writes nothing if there are conflicts. Then
 * declares exchanges, queues and bindings, in that order. Never deletes. The
 * first refusal ends the run. LQ_OK; LQ_REFUSED (a conflict, a failure or a
 * stop); LQ_LOST; LQ_NOMEM. Fills in `out` in every case but the last, and adds
 * an error to `diags` for each conflict or failure.
 */
enum lq_status lq_apply(struct lq_broker *broker,
                        const struct lq_topology *topology,
                        const struct lq_apply_options *options,
                        struct lq_diags *diags,
                        struct lq_apply_report *out) LQ_CHECK;

/* How many messages the user agrees that new policies drop. */
struct lq_drop_consent {
    bool given;
    uint64_t least;
    uint64_t most;
    uint64_t *counted; /* the sum of all vhosts so far; NULL: there is one */
};

/* Policies to be set on a broker; results live in the arena of `diags`. */
struct lq_policy_job {
    /* set by the caller */
    const struct lq_topology *topology;
    struct lq_diags *diags;
    struct lq_client *client;
    struct lq_drop_consent consent;
    bool deletes; /* the policies are to go: only for api/policy_guard.h */
    /* set by lq_policy_job_compare() */
    const struct lq_own_policies *policies;
    struct lq_policy_step *steps;
    struct lq_outcome *outcomes;
    const char *version;  /* of the broker; NULL: not known */
    bool conflict;        /* something is in the way of one */
    size_t defined_count; /* the first of `policies` are of definitions files */
    /* set by lq_policy_job_plan(); without it, they are set as listed */
    struct lq_policy_order order;
    struct lq_array risks; /* struct lq_policy_risk */
};

/*
 * Builds the policies for a broker that holds `live`, and finds out what
 * setting them would do there. The broker's version is that of `live`, whatever
 * `wants` says; without `wants` there are none. A conflict is reported, and is
 * no failure. LQ_OK, LQ_INVALID, LQ_REFUSED (policies are not shown) or
 * LQ_NOMEM.
 */
enum lq_status lq_policy_job_compare(struct lq_policy_job *job,
                                     const struct lq_policy_wants *wants,
                                     const struct lq_live *live) LQ_CHECK;

/*
 * After the comparison: finds the order and the risks of the writes on a broker
 * that holds `live`, and is to get `plan`. Warns where a file's policy
 * displaces another, or is outranked. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_policy_job_plan(struct lq_policy_job *job,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live) LQ_CHECK;

/*
 * Creates and updates policies one by one, up to the first failure; with a
 * conflict it does nothing. It leaves out those that wait for their routes.
 * LQ_OK, LQ_REFUSED (a conflict, a failure or a stop), LQ_LOST, LQ_INVALID or
 * LQ_NOMEM.
 */
enum lq_status lq_policy_job_set(struct lq_policy_job *job) LQ_CHECK;

/* The same for those that have waited. */
enum lq_status lq_policy_job_set_late(struct lq_policy_job *job) LQ_CHECK;

/* Marks the policies that would be set as pending. */
void lq_policy_job_leave_pending(struct lq_policy_job *job);

/* Whether a policy was set, or may have been. */
bool lq_policy_job_wrote(const struct lq_policy_job *job);

#endif
