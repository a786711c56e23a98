/* Where a wanted policy meets another one that matches the same objects. */
#ifndef LQ_POLICY_MEETING_H
#define LQ_POLICY_MEETING_H

#include "core/base/diag.h"
#include "core/policy/transition.h"

enum lq_meeting_kind {
    LQ_POLICY_RIVAL,     /* the other will be in force for a planned object */
    LQ_POLICY_MAYBE,     /* the other may be in force for one */
    LQ_POLICY_REPEATED,  /* an entry policy repeats and outranks the other */
    LQ_POLICY_DISPLACED, /* the other will no longer be in force */
    LQ_POLICY_OUTRANKED, /* the other is in force, but that is no drift */
    LQ_POLICY_UNDECIDED, /* the same if the other has won an open tie */
};

struct lq_meeting {
    enum lq_meeting_kind kind;
    const struct lq_live_policy *other;
    size_t own;        /* the index of the wanted policy */
    const char *queue; /* the first object where they meet */
    size_t count;      /* of objects */
    bool of_exchanges; /* these are exchanges */
    /* Of lq_meet_displaced(): the other's keys that some object loses. */
    const char *lost_keys;
};

/*
 * Counts one more object where two policies meet, in an array of meetings.
 * Returns the meeting in that array; NULL when out of memory.
 */
struct lq_meeting *lq_meet(struct lq_array *meetings,
                           const struct lq_meeting *met,
                           struct lq_arena *arena);

/*
 * Calls lq_meet() if the object of `facts` loses a setting once `wanted` takes
 * the place of `met.other`.
 */
void lq_meet_displaced(struct lq_array *meetings, struct lq_meeting met,
                       struct lq_queue_facts facts,
                       const struct lq_policy *wanted, struct lq_arena *arena);

/* "queue 'q' and 3 others", printable */
const char *lq_meeting_objects(const struct lq_meeting *met,
                               struct lq_arena *arena);

/*
 * Warns of a meeting of lq_meet_displaced(). `subject` names the policy that
 * takes the other's place, and `place` may be NULL.
 */
void lq_warn_displaced(const char *subject, const struct lq_place *place,
                       const struct lq_meeting *met, struct lq_diags *diags);

/* Whether a policy has the key of `value`, and with that value. */
bool lq_policy_has_value(const struct lq_live_policy *policy,
                         const struct lq_live_argument *value);

/*
 * Where the policy in force for a queue has a key from: if it is an entry
 * policy that repeats the key, the repeated policy; otherwise `policy`, which
 * may be NULL.
 */
const struct lq_live_policy *
lq_policy_origin(const struct lq_policies *policies, enum lq_target target,
                 const char *queue, const struct lq_live_policy *policy,
                 const char *key);

/* Whether the definitions of both are known and equal. */
bool lq_policy_is_same(const struct lq_live_policy *a,
                       const struct lq_live_policy *b);

/* Whether another policy, or none, is in force; operator policies aside. */
bool lq_policy_changes(const struct lq_queue_facts *before,
                       const struct lq_queue_facts *after);

/* What a planned queue is, or will be, to a policy of that broker. */
enum lq_target lq_target_on(const struct lq_live *live,
                            const struct lq_queue *queue);

/*
 * A broker like `live` that has only the policies and operator policies of the
 * plan's definitions files, in their order.
 */
struct lq_live lq_live_as_defined(const struct lq_live *live,
                                  const struct lq_topology *plan,
                                  struct lq_arena *arena);

/*
 * Whether a policy, which may be NULL, is one that lilyq sets for the object of
 * an entry. It is meant to outrank those of a definitions file.
 */
bool lq_is_policy_of_entry(const struct lq_live_policy *policy,
                           const struct lq_logical *logical);

/*
 * Lists where another policy is, or may be, in force instead of a policy of the
 * files once these are set. On a queue that they do not declare, only a lost
 * dead-letter route counts. `own` is an index into the plan's policies.
 * A lack of memory is noted in `arena`.
 */
struct lq_array lq_meetings_outranked(const struct lq_topology *plan,
                                      const struct lq_live *live,
                                      struct lq_arena *arena);

#endif
