/* Finds the evidence on each unplanned object, for findings/verdict.h. */
#ifndef LQ_COMPARE_UNPLANNED_H
#define LQ_COMPARE_UNPLANNED_H

#include "compare/findings/verdict.h"

/* What a run knows beside its findings. */
struct lq_unplanned_case {
    const struct lq_topology *plan; /* whole */
    const struct lq_live *live;     /* its arena holds the result */
    /* LQ_OWNS_VHOST, LQ_CLAIMS_STRAYS and LQ_PLANS_DELETIONS, as they apply. */
    unsigned run;
    bool has_earlier;    /* the findings are those of lq_change() */
    struct lq_map moved; /* set of the lq_route_id() that the run binds anew */
    struct lq_map accepting; /* of lq_accepting_entries() */
    struct lq_map agreed;    /* set of the lines that saved steps delete */
};

/*
 * Gives each finding about an unplanned object its evidence and verdict, and
 * drops it if that is LQ_VERDICT_UNSAID. If lq_diff_listed() has found an
 * object, only that finding is kept. Does no I/O. The arena notes a lack of
 * memory.
 */
void lq_judge_unplanned(const struct lq_unplanned_case *about,
                        struct lq_diff *diff);

/* Whether a finding has the evidence LQ_IS_STRAY, without an earlier plan. */
bool lq_finding_is_stray(const struct lq_finding *finding);

/* Equal for bindings that take the same messages, wherever they lead. */
const char *lq_route_id(struct lq_binding binding, const char *vhost,
                        struct lq_arena *arena);

/* The bindings of main queues that a plan has and a broker lacks. */
struct lq_new_routes {
    const struct lq_topology *plan;
    const struct lq_live *live; /* whose arena is used */
    struct lq_array list;       /* const struct lq_binding * */
    struct lq_map by_id;        /* the same, by lq_route_id() */
};

/*
 * Finds the new routes. The bindings of a queue whose replacement is unfinished
 * may only be coming back, and are left out.
 */
struct lq_new_routes lq_new_routes(const struct lq_topology *plan,
                                   const struct lq_live *live);

/* Whether a new topic pattern matches all keys of a former one, and more. */
bool lq_pattern_is_wider(const char *added, const char *former);

/*
 * Whether another queue's new topic pattern takes keys over from a binding that
 * has left the plan. They need only overlap. But a wider pattern is only a
 * further subscription, such as that of an audit queue, if it also matches a
 * key that the plan gives the former queue.
 */
bool lq_pattern_takes_over(const struct lq_topology *plan,
                           const struct lq_binding *former,
                           const char *pattern);

/*
 * Lists each const struct lq_binding * of `routes` that takes keys over from a
 * binding which has left the plan. None does whose queue gets these keys
 * already, or whose keys the plan still gives the former queue.
 */
struct lq_array lq_routes_taking(const struct lq_new_routes *routes,
                                 const struct lq_binding *former);

/* Whether a plan binds anything with the exchange and the key of `binding`. */
bool lq_plan_has_key(const struct lq_topology *plan,
                     const struct lq_binding *binding);

#endif
