/* What setting the policies of entries does to those of a broker. */
#ifndef LQ_POLICY_CONFLICT_H
#define LQ_POLICY_CONFLICT_H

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
    /* The former version of a file's policy, if a copy of it must stay until
       the last write; else NULL. */
    const struct lq_live_policy *replaced;
};

/*
 * Finds what to do about each policy of `own`; `out` must have room for all.
 * `live` must show policies, and have those of the definitions files.
 *
 * A conflict adds an error to `diags`. A warning names each policy of somebody
 * else that a write repeats, or displaces so that a queue loses a setting.
 * LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_own_policies_judge(const struct lq_own_policies *own,
                                     const struct lq_live *live,
                                     struct lq_diags *diags,
                                     struct lq_policy_step *out) LQ_CHECK;

/*
 * Returns a printable text for each conflict of lq_own_policies_judge(), and
 * adds no error. `defined` is the lq_policy_index() of the definitions files.
 */
struct lq_array lq_own_policy_conflicts(const struct lq_own_policies *own,
                                        const struct lq_live *live,
                                        const struct lq_map *defined,
                                        struct lq_arena *arena);

#endif
