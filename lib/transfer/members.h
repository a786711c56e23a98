/*
 * Checks that all members of replicated queues are online.
 *
 * A member that is offline misses the deletion of its queue. When it returns,
 * it joins a new queue of the same name with its old log, and can win the
 * election: what the new queue held is then gone.
 */
#ifndef LQ_TRANSFER_MEMBERS_H
#define LQ_TRANSFER_MEMBERS_H

#include "live/cluster.h"
#include "transfer/session.h"

/* How long a run that has begun waits for a member. */
#define LQ_MEMBERS_WAIT_MILLIS 20000

/* Queues whose members must be online. */
struct lq_members_check {
    const char *const *queues;
    size_t count;
    uint64_t wait_millis; /* 0: look once */
    bool *replicated;     /* result for each queue; may be NULL */
    /*
     * The first queue is a replacement that was never used: a broken member is
     * replaced once, if the user is an administrator.
     */
    bool repairs;
};

/*
 * Refuses, naming the node, if a member is still offline after the wait. A
 * missing queue has none. The session needs a management API.
 */
enum lq_status
lq_members_require(struct lq_session *session,
                   const struct lq_members_check *check) LQ_CHECK;

/* Refuses if one of the queues has an offline member in `cluster`. */
enum lq_status lq_members_judge(struct lq_session *session,
                                const struct lq_cluster *cluster,
                                const struct lq_members_check *check) LQ_CHECK;

#endif
