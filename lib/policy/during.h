/*
 * The policies that a migration sets for as long as it needs them. Each names
 * its queues and outranks all other policies. It keeps the former settings on
 * old queues, so that the file's policies can change first; or it keeps the
 * team's limits away from temporary queues. Does no I/O.
 */
#ifndef LQ_POLICY_DURING_H
#define LQ_POLICY_DURING_H

#include "policy/settings.h"

/* The advice where a policy that migrate has set is in force. */
#define LQ_FINISH_MIGRATION                                                    \
    "a migration is unfinished: 'lilyq migrate' with this file deletes its "   \
    "policy once no queue needs it"

/* Whether a migration has set the policy, which may be NULL. */
bool lq_is_migration_policy(const struct lq_live_policy *policy);

/* `live` without the policies that migrations have set; it borrows the rest. */
struct lq_live lq_live_without_migration_policies(const struct lq_live *live,
                                                  struct lq_arena *arena);

/*
 * Whether an old queue must keep its policy until it is deleted. `now` is the
 * old queue, `then` the old queue under the future policies, and `new` its
 * replacement.
 */
bool lq_needs_former_policy(const struct lq_queue_facts *now,
                            const struct lq_queue_facts *then,
                            const struct lq_queue_facts *new);

/* Policies while their queues are collected. */
struct lq_migration_policies {
    const struct lq_live *live;
    struct lq_arena *arena;
    int64_t priority;
    struct lq_array
        list;           /* struct lq_policy *, with the queues that it names */
    struct lq_map open; /* private: the policies that can name more queues */
};

/* `future` is `live` once the file's policies are set. */
void lq_migration_policies_init(struct lq_migration_policies *policies,
                                const struct lq_live *live,
                                const struct lq_live *future,
                                struct lq_arena *arena);

/*
 * Has a policy keep the settings `now` on the old queue of that name. The
 * policy names other queues too only if `queue`, the replacement, ignores it.
 */
void lq_keep_former_policy(struct lq_migration_policies *policies,
                           const struct lq_queue *queue,
                           const struct lq_queue_facts *now,
                           enum lq_target replacement);

/* Has a policy take all but the mirrors of `displaced` from a temporary queue.
 */
void lq_exempt_temporary_queue(struct lq_migration_policies *policies,
                               const struct lq_queue *queue,
                               const struct lq_live_policy *displaced);

#endif
