/*
 * Protects delivered messages from a quorum queue's delivery limit.
 *
 * A message's delivery count shows only once it is delivered, and requeueing it
 * may then delete it. Before RabbitMQ 4.3 every read raises the count. In 4.3 a
 * message keeps its count when it is dead-lettered, so one that exceeded the
 * limit of its first queue is deleted by the first requeue in the next.
 *
 * Such a message is written to a file on arrival, in case the process dies.
 * Instead of being requeued, it is replaced by a confirmed copy at the tail of
 * the same queue. The file stays only if that fails.
 */
#ifndef LQ_TRANSFER_RESCUE_H
#define LQ_TRANSFER_RESCUE_H

#include "transfer/queue.h"
#include "transfer/spill.h"

struct lq_rescue {
    struct lq_session *session;
    const struct lq_queue_info *queue;
    struct lq_consumer *consumer;
    bool
        by_name; /* the surveyed bindings may be out of date: do not use them */
    const struct lq_live_binding *route; /* the only one to use, or NULL */
    size_t copied;                       /* by lq_rescue_copy() */
    size_t uncopied; /* endangered messages that its last call left */
    bool full;       /* because the queue rejected a copy */
    size_t deleted;  /* by the broker; set by lq_rescue_finish() */
    /* Private. */
    struct lq_array items; /* messages near the limit, by delivery tag */
    struct lq_spill spill;
    const char *reason; /* the broker's, for `uncopied`; or NULL */
    size_t doubtful;    /* copies that were neither confirmed nor rejected */
    bool as_delivered;  /* copies went to the exchanges of their deliveries */
    FILE *file;
    const char *path;
    bool incomplete; /* the file has messages that `items` lacks */
};

/* How the unacknowledged messages went back to their queue. */
enum lq_requeue_end {
    LQ_REQUEUE_VERIFIED, /* all were seen there again */
    LQ_REQUEUE_SENT,
    LQ_REQUEUE_FORCED /* the channel or connection failed */
};

/* The x-delivery-count of a redelivered message, else 0. */
int64_t lq_delivery_count(const struct lq_delivery *delivery);

/* Whether a count is in the last tenth before the limit, or past it. */
bool lq_is_near_limit(const struct lq_requeue_rules *rules, int64_t count);

/* A queue's only binding, if it is known to lead nowhere else; or NULL. */
const struct lq_live_binding *lq_rescue_route(const struct lq_session *session,
                                              const char *queue);

/* The caller ends with lq_rescue_finish(). */
void lq_rescue_init(struct lq_rescue *rescue, struct lq_session *session,
                    const struct lq_queue_info *queue,
                    struct lq_consumer *consumer);

/* To be called for every delivery. LQ_OK, LQ_IO or LQ_NOMEM. */
enum lq_status lq_rescue_note(struct lq_rescue *rescue,
                              const struct lq_delivery *delivery) LQ_CHECK;

/* Forgets a message that the caller has acknowledged. */
void lq_rescue_forget(struct lq_rescue *rescue, uint64_t tag);

/*
 * Replaces the endangered messages by copies, even in a cancelled run. An
 * active consumer may get the copies. May be repeated; lq_rescue_finish()
 * reports.
 */
void lq_rescue_copy(struct lq_rescue *rescue);

/* Call after the requeue. LQ_REFUSED, with an error, if messages are deleted.
 */
enum lq_status lq_rescue_finish(struct lq_rescue *rescue,
                                enum lq_requeue_end end) LQ_CHECK;

#endif
