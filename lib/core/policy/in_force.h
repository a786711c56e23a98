/* Which policies are in force for a queue or an exchange. */
#ifndef LQ_POLICY_IN_FORCE_H
#define LQ_POLICY_IN_FORCE_H

#include "core/base/version.h"
#include "core/policy/pcre.h"
#include "core/state/live.h"

/* What a policy may apply to. */
enum lq_target {
    LQ_TARGET_EXCHANGE,
    LQ_TARGET_CLASSIC,
    LQ_TARGET_QUORUM,
    LQ_TARGET_STREAM
};

#define LQ_TARGET_COUNT 4

/* For a queue of a type such as "quorum"; NULL counts as classic. */
enum lq_target lq_target_of_type(const char *type);

static inline enum lq_target lq_target_of(enum lq_queue_type type)
{
    return type == LQ_QUORUM ? LQ_TARGET_QUORUM : LQ_TARGET_CLASSIC;
}

/*
 * Whether a broker applies a policy to what its pattern matches: its scope must
 * fit, and a queue must be of a type that supports all of its keys. Where the
 * versions differ, the answer is unknown for a broker of unknown version.
 */
enum lq_match lq_policy_applies(const struct lq_live *live,
                                const struct lq_live_policy *policy,
                                enum lq_target target);

/* A policy with its compiled pattern. */
struct lq_ready_policy {
    const struct lq_live_policy *policy;
    size_t index;             /* among those of the broker */
    struct lq_regex *pattern; /* NULL: it cannot be matched */
    enum lq_match applies[LQ_TARGET_COUNT];
};

/* The policies or operator policies of a virtual host, ready to match. */
struct lq_ready_policies {
    struct lq_ready_policy *items; /* the greatest priority first */
    size_t count;
    struct lq_pattern_index *index; /* of `items`; NULL: there are none */
    struct lq_map by_name;          /* struct lq_ready_policy */
    const struct lq_live *reports;  /* whose objects decide ties; or NULL */
    bool of_operator;
};

struct lq_policies {
    const struct lq_live *live;
    struct lq_ready_policies policies;
    struct lq_ready_policies operator_policies;
};

/*
 * The policy that is in force. Of several with the greatest priority, it is the
 * one that the queue or exchange reports, if they all match that object now.
 * Otherwise the tie is open: `policy` and `rival` are then any two of
 * lq_policies_first_possible(), and neither is the likelier.
 */
struct lq_winner {
    const struct lq_live_policy *policy;   /* NULL: none, or unknown */
    const struct lq_live_policy *doubtful; /* may be in force: it is unknown
                                              whether it matches; or NULL */
    const struct lq_live_policy *rival;    /* matches, or may, with the same
                                              priority and another definition;
                                              or NULL */
    bool has_won_tie; /* by the object's report, so `rival` is NULL */
};

/* A policy and an operator policy can be in force together. */
struct lq_in_force {
    struct lq_winner policy;
    struct lq_winner operator_policy;
};

/*
 * Prepares the policies in `live`, compiling each pattern once. `live` must
 * outlive `policies`. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_policies_init(struct lq_policies *policies,
                                const struct lq_live *live,
                                struct lq_arena *arena) LQ_CHECK;

/*
 * The same, but fast where `live` only lists the policies of `known` in another
 * order. `items` are then those of `known`, and only `index` has the new order.
 */
enum lq_status lq_policies_init_like(struct lq_policies *policies,
                                     const struct lq_live *live,
                                     const struct lq_policies *known,
                                     struct lq_arena *arena) LQ_CHECK;

/* The policy, not operator policy, of that name; NULL also for no `policies`.
 */
const struct lq_live_policy *lq_policy_named(const struct lq_policies *policies,
                                             const char *name);

/* Whether a policy, which may be NULL, has a key that names upstreams. */
bool lq_policy_federates(const struct lq_live_policy *policy);

/* Whether a policy key is for exchanges, or for queues, as `target` is. */
bool lq_policy_key_is_for(const char *key, enum lq_target target);

/* Whether a policy has such a key. A policy for "all" often has none. */
bool lq_policy_has_key_for(const struct lq_live_policy *policy,
                           enum lq_target target);

/*
 * The keys for which a type of queue ignores the whole of a policy, such as
 * "ha-mode, queue-mode"; "" if there are none.
 */
const char *lq_unsupported_keys(const struct lq_live_policy *policy,
                                enum lq_target target, struct lq_version broker,
                                struct lq_arena *arena);

/*
 * Finds what is in force for a queue or exchange of that name, whether the
 * broker has it or not. The arena of `policies` notes a lack of memory.
 */
struct lq_in_force lq_policies_find(const struct lq_policies *policies,
                                    enum lq_target target, const char *name);

/* The argument of a planned queue that matches a policy key, or NULL. */
const struct lq_argument *lq_argument_of_key(const struct lq_queue *queue,
                                             const char *key);

/*
 * Lists the policies, or operator policies, that may be in force for a queue:
 * all of an open tie, and the doubtful above them. NULL stands for none.
 */
struct lq_array lq_policies_possible(const struct lq_policies *policies,
                                     bool of_operator,
                                     const struct lq_live_queue *queue,
                                     struct lq_arena *arena);

/* The first `most` of that list, for a queue or an exchange. */
struct lq_array lq_policies_first_possible(const struct lq_ready_policies *all,
                                           enum lq_target target,
                                           const char *name, size_t most,
                                           struct lq_arena *arena);

/* Lists each policy that matches an object, or may; the greatest priority first.
 */
struct lq_array lq_policies_matching(const struct lq_ready_policies *all,
                                     enum lq_target target, const char *name,
                                     struct lq_arena *arena);

/* Whether such a list has a policy. */
bool lq_is_possible(const struct lq_array *possible,
                    const struct lq_live_policy *policy);

/*
 * The policy that has the name of `former`, which may be NULL, if it may be in
 * force for a queue or exchange; otherwise NULL.
 */
const struct lq_live_policy *
lq_policy_if_possible(const struct lq_ready_policies *all,
                      enum lq_target target, const char *name,
                      const struct lq_live_policy *former,
                      struct lq_arena *arena);

/* The same policies, with every tie open whatever an object reports. */
struct lq_policies lq_policies_unreported(struct lq_policies policies);

/* At most so many possible winners are tried for a queue or exchange. */
#define LQ_MOST_WINNERS 64

/* The warning where there are more, and its advice. */
#define LQ_TOO_MANY_WINNERS "too many policies tie to check each winner"
#define LQ_END_TIES                                                            \
    "give different priorities to policies that match the same name"

/* Iterates over the pairs of a possible policy and operator policy. */
struct lq_winners {
    struct lq_array policies;
    struct lq_array operator_policies;
    size_t next;
};

/* Each list ends as soon as it is longer than LQ_MOST_WINNERS. */
struct lq_winners lq_winners_of(const struct lq_policies *policies,
                                enum lq_target target, const char *name,
                                struct lq_arena *arena);

static inline bool lq_winners_are_too_many(const struct lq_winners *winners)
{
    return winners->policies.count * winners->operator_policies.count >
           LQ_MOST_WINNERS;
}

/*
 * Puts the next pair in force. After the last, it rewinds and returns false.
 * Of too many pairs, it takes only enough to have each of the first
 * LQ_MOST_WINNERS of both lists once; the command must warn of that.
 */
bool lq_winners_next(struct lq_winners *winners, struct lq_in_force *in_force);

static inline bool lq_has_open_tie(const struct lq_in_force *in_force)
{
    return in_force->policy.rival || in_force->operator_policy.rival;
}

#endif
