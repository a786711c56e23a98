/* The policies of a plan beside those of a broker, and their conflicts. */
#ifndef LQ_POLICY_CONFLICT_H
#define LQ_POLICY_CONFLICT_H

#include "core/model/own.h"
#include "core/policy/meeting.h"
#include "core/policy/own_policies.h"

enum lq_policy_need {
    LQ_POLICY_KEEP,   /* the broker has it as planned */
    LQ_POLICY_CREATE, /* the broker does not have it */
    LQ_POLICY_UPDATE  /* the broker has another one of that name */
};

/* What to do about one policy of a plan. */
struct lq_policy_step {
    enum lq_policy_need need;
    const char *change;   /* LQ_POLICY_UPDATE: what differs */
    const char *conflict; /* why it would be useless or harmful to set it; NULL:
                             nothing is in the way */
    /* LQ_POLICY_UPDATE: its present pattern, if the update drops a queue that a
       later policy takes over; else NULL */
    const char *handover;
    const struct lq_live_policy *replaced; /* with a file's `handover` */
    /* a queue would get a policy of another kind than it has now, and this is
       one of the two */
    bool reassigns;
};

/* The plan's own policies beside those that a broker holds. */
struct lq_policy_future {
    struct lq_live others; /* what is live, without policies named like ours */
    /* each of our policies, as the broker will have it, and as it has it now;
       NULL: it has none of that name */
    const struct lq_live_policy **then;
    const struct lq_live_policy **now;
    struct lq_map own; /* the items of `now` by name */
};

/* `live` must outlive the future. LQ_OK or LQ_NOMEM. */
enum lq_status lq_policy_future_init(struct lq_policy_future *future,
                                     const struct lq_live *live,
                                     const struct lq_own_policies *own,
                                     struct lq_arena *arena) LQ_CHECK;

/*
 * What the broker will hold. `out` lives as long as `live`, `own` and the
 * arena. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_policy_future_live(const struct lq_live *live,
                                     const struct lq_own_policies *own,
                                     struct lq_arena *arena,
                                     struct lq_live *out) LQ_CHECK;

/* Whether a policy of the broker has the name of one of the plan's. */
bool lq_policy_is_own(const struct lq_policy_future *future,
                      const struct lq_live_policy *policy);

/* The policies of a plan, and the broker that they are for. */
struct lq_policy_case {
    const struct lq_topology *plan;
    const struct lq_own_policies *own;
    const struct lq_live *live; /* must show policies */
    bool deletes_unplanned;     /* the run is a sync with '--owns-vhost' */
};

/*
 * Finds what to do about each policy; `out` must have room for all. A policy
 * has a conflict when
 *
 * - another policy of a higher priority is or may be in force for one of its
 *   queues, or one of the same priority with another definition;
 * - a policy of its name is in force for a queue that the plan does not have,
 *   and which would lose it: that policy may belong to another topology.
 *
 * Each conflict adds an error to `diags`. A warning each: a policy of somebody
 * else that is in force for queues of the plan, and no longer would be; a queue
 * that the plan once had, and that would lose its policy. Linear in the number
 * of queues, for each policy. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_own_policies_judge(const struct lq_policy_case *about,
                                     struct lq_diags *diags,
                                     struct lq_policy_step *out) LQ_CHECK;

/* The search for where the plan's own policies meet the broker's. */
struct lq_judge {
    const struct lq_own_policies *own;
    const struct lq_live *live;
    struct lq_diags *diags;
    struct lq_policy_step *out;
    struct lq_policy_future future;
    struct lq_policies now;
    struct lq_policies others; /* without those named like ours */
    struct lq_own names;
    struct lq_map listed;     /* the step of each queue that `own` lists */
    struct lq_array meetings; /* struct lq_meeting */
};

/*
 * Finds what to do about each policy, and where they meet those of the broker.
 * The caller sets `own`, `live`, `diags` and `out`, which must have room for
 * all. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_judge_find(struct lq_judge *judge,
                             const struct lq_topology *plan) LQ_CHECK;

/*
 * Warns of each policy that apply would refuse, and returns whether there is
 * one. `defined` is the lq_policy_index() of the definitions files.
 */
bool lq_warn_policy_conflicts(const struct lq_policy_case *about,
                              const struct lq_map *defined,
                              struct lq_diags *diags);

/*
 * After lq_judge_find(): whether a policy of the broker is in force for a queue
 * that does not belong to the plan.
 */
bool lq_policy_serves_others(const struct lq_judge *judge,
                             const struct lq_live_policy *policy);

#endif
