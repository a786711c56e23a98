/* The only way to delete a queue that may hold users' messages. */
#ifndef LQ_TRANSFER_DELETE_H
#define LQ_TRANSFER_DELETE_H

#include "messages/transfer/depth.h"

/* Replacements that are declared at once; more would be missing for longer. */
#define LQ_REPLACED_TOGETHER 8

/* A queue to delete, and what follows it. */
struct lq_deletion {
    struct lq_depth *depth; /* starts anew once the queue is deleted */
    /* Declared right after the deletion, to keep the gap short; or NULL. */
    const struct lq_queue *replacement;
    /*
     * No binding ever led to it, or none to it alone: that replaces totals
     * which it cannot give.
     */
    bool never_bound;
    /* That is to lead a replacement which is a quorum queue; NULL: any. */
    const char *node;
    uint64_t consumers; /* that it may have, since they are closed afterwards */
    /* It is proven empty, and its consumers cannot wait for another proof. */
    bool must_stay_empty;
    bool expects_consumer; /* a closed client may subscribe at any moment */
    bool deleted;          /* result; also true for a queue that was missing */
    /* Result: it was deleted, or may be, and no declaration was granted. */
    bool is_missing;
    uint64_t replaced_at; /* result: lq_now_millis(); 0: it was not replaced */
    /*
     * Result: a member may have missed the deletion, as not all were seen
     * afterwards. The replacement must get no messages: see members.h.
     */
    bool unverified;
    /* Private. */
    bool replicated;
    bool may_have_cancelled; /* a consumer that came after the last count */
    struct lq_answer answer; /* to the declaration of the replacement */
};

/*
 * Deletes each queue that is proven empty and has no other consumer. Reads the
 * depths again, waiting once for all whose proof is incomplete, and checks each
 * queue over AMQP just before deleting it. A queue that stays gets an error,
 * and the others are still deleted; after a denied replacement, or at a queue
 * with an offline member, no more are, and none is unless the cluster is whole.
 * LQ_OK if all are deleted and replaced.
 *
 * Only a classic queue can be deleted conditionally: a message published to a
 * quorum queue by name during the last round trip is lost.
 */
enum lq_status lq_delete_queues(struct lq_session *session,
                                struct lq_deletion *deletions,
                                size_t count) LQ_CHECK;

/*
 * The two halves of that, for a caller who acts in between. The second half
 * declares the replacements of up to `together` queues at once.
 */
enum lq_status lq_deletions_prepare(struct lq_session *session,
                                    struct lq_deletion *deletions,
                                    size_t count) LQ_CHECK;
enum lq_status lq_deletions_take(struct lq_session *session,
                                 struct lq_deletion *deletions, size_t count,
                                 size_t together) LQ_CHECK;

#endif
