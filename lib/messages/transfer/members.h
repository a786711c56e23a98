/*
 * Checks that the cluster is whole, and all members of replicated queues
 * online.
 *
 * A member that is offline misses the deletion of its queue. When it returns,
 * it joins a new queue of the same name with its old log, and can win the
 * election: what the new queue held is then gone.
 */
#ifndef LQ_TRANSFER_MEMBERS_H
#define LQ_TRANSFER_MEMBERS_H

#include "broker/read/cluster.h"
#include "messages/transfer/session.h"

/* How long a run that has begun waits for a member. */
#define LQ_MEMBERS_WAIT_MILLIS 20000

/* What must hold of the cluster, as far as the user can see it. */
enum lq_cluster_need {
    LQ_NEED_MEMBERS,  /* nothing but the members */
    LQ_NEED_MAJORITY, /* to move messages to a queue that exists */
    LQ_NEED_WHOLE     /* to replace or delete a queue */
};

/* Queues whose members must be online. */
struct lq_members_check {
    enum lq_cluster_need need;
    const char *const *queues;
    size_t count;
    uint64_t wait_millis; /* 0: look once */
    bool *replicated;     /* result for each queue; may be NULL */
    /*
     * The first queue is a replacement that was never used: a broken member is
     * replaced once, if the user is an administrator.
     */
    bool repairs;
    bool is_sent; /* as in struct lq_cluster_query, for the first reading */
};

/*
 * Refuses, naming the node, if a member or a needed node is still offline after
 * the wait. A missing queue has no members. The session needs a management API.
 */
enum lq_status
lq_members_require(struct lq_session *session,
                   const struct lq_members_check *check) LQ_CHECK;

/*
 * Refuses if the API answers from a minority of the cluster, whose queues the
 * others may not know. Without an API that tells, `*state` is unknown and the
 * result LQ_OK. `state` may be NULL.
 */
enum lq_status
lq_members_require_majority(struct lq_session *session,
                            enum lq_cluster_state *state) LQ_CHECK;

/* As lq_members_require(), for one reading with all that the check needs. */
enum lq_status lq_members_judge(struct lq_session *session,
                                const struct lq_cluster *cluster,
                                const struct lq_members_check *check) LQ_CHECK;

#endif
