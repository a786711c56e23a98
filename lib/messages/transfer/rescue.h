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
 *
 * The limit may be another than it seems. So a reader keeps all that it holds
 * in the file, until it has seen them back in the queue.
 */
#ifndef LQ_TRANSFER_RESCUE_H
#define LQ_TRANSFER_RESCUE_H

#include "messages/transfer/queue.h"
#include "messages/transfer/rescue_file.h"
#include "messages/transfer/spill.h"

#define LQ_NO_PRIORITY (UINT8_MAX + 1)

/* A delivered message. */
struct lq_rescue_item {
    uint64_t tag;
    uint64_t at;             /* in the spill */
    struct lq_message *kept; /* instead, in the arena; or NULL */
    int64_t count;           /* x-delivery-count */
    int64_t
        position;    /* sorts by the queue's order; a copy has its original's */
    uint32_t growth; /* bytes that its copy adds; 0: it needs none */
    uint16_t priority;  /* or LQ_NO_PRIORITY */
    bool is_copy;       /* of an earlier item */
    bool copy_held;     /* its copy is a later item */
    bool settled;       /* acknowledged */
    bool records_route; /* `growth` includes marks for that */
    bool restarts;      /* its copy's TTL */
    bool replaced;      /* by a copy */
    bool saved;         /* offered to the file */
};

/* Which messages are kept. Those near the limit are saved on arrival. */
enum lq_rescue_scope {
    LQ_RESCUE_NEAR_LIMIT,
    LQ_RESCUE_UNSETTLED, /* all; lq_rescue_save() saves the unsettled ones */
    LQ_RESCUE_ALL        /* all, saved on arrival */
};

struct lq_rescue {
    struct lq_session *session;
    const struct lq_queue_info *queue;
    struct lq_consumer *consumer;
    enum lq_rescue_scope scope;
    size_t originals; /* so many deliveries come before the first copy */
    bool behind; /* what is redelivered from now on was ahead of those held */
    bool
        by_name; /* the surveyed bindings may be out of date: do not use them */
    /* The only one to use, or NULL. Without a key, messages keep their own. */
    const struct lq_live_binding *route;
    bool marks;    /* copies get those of copy_marks.h: only lilyq reads them */
    uint64_t room; /* bytes that copies may still add, or LQ_UNLIMITED */
    uint64_t growth_due;   /* bytes that those yet to be made will add */
    uint64_t growth_most;  /* that any one has added, or will */
    size_t copied;         /* by lq_rescue_copy() */
    size_t uncopied;       /* endangered messages that its last call left */
    bool full;             /* because the queue rejected a copy */
    size_t deleted;        /* by the broker; set by lq_rescue_finish() */
    struct lq_array items; /* struct lq_rescue_item, by delivery tag */
    struct lq_spill spill;
    bool spill_failed;  /* further messages take memory: stop reading */
    bool at_tail;       /* the reader leaves the copies there */
    size_t copies_held; /* copies that were delivered in turn */
    /* For LQ_REQUEUE_SHORT and LQ_REQUEUE_DISPLACED: */
    size_t missing;       /* messages that did not come back */
    int64_t lowest_count; /* that one of them can have had */
    bool by_zero; /* the count was 0, as that of a queue without a leader is */
    /* Private. */
    struct lq_array copies; /* size_t: the items that were copied, in order */
    size_t next_copy[LQ_NO_PRIORITY + 1]; /* among them, by priority */
    bool mixed;                           /* the items differ in priority */
    bool due;           /* a message near the limit was delivered */
    bool all_due;       /* and not past it: reads have raised its count */
    size_t altered;     /* copies that lack a property of their original */
    size_t restarted;   /* copies whose TTL starts anew */
    uint64_t max_body;  /* that the broker accepts, as far as it was asked */
    const char *reason; /* the broker's, for `uncopied`; or NULL */
    size_t doubtful;    /* copies that may exist beside their originals */
    bool as_delivered;  /* copies went to the exchanges of their deliveries */
    struct lq_rescue_file file;
    bool incomplete; /* the file has messages that `items` lacks */
};

/* How the unacknowledged messages went back to their queue. */
enum lq_requeue_end {
    LQ_REQUEUE_VERIFIED, /* all were seen there again */
    LQ_REQUEUE_SENT,
    LQ_REQUEUE_FORCED,    /* the channel or connection failed */
    LQ_REQUEUE_SHORT,     /* some are missing, and nothing else explains that */
    LQ_REQUEUE_DISPLACED, /* some are missing, and copies may be the cause */
    LQ_REQUEUE_UNSEEN     /* the queue could not be counted; it may be forced */
};

/* The x-delivery-count of a redelivered message, else 0. */
int64_t lq_delivery_count(const struct lq_delivery *delivery);

/* The same with requeues that do not count towards the limit. */
int64_t lq_requeue_count(const struct lq_delivery *delivery);

/* Returns the item of an index below `items.count`. */
static inline struct lq_rescue_item *
lq_rescue_item(const struct lq_rescue *rescue, size_t index)
{
    return lq_array_at(&rescue->items, index);
}

/* Reads its message, valid until the next call. False on failure. */
bool lq_rescue_read(struct lq_rescue *rescue, const struct lq_rescue_item *item,
                    struct lq_message *out);

/* A queue's only binding, if it is known to lead nowhere else; or NULL. */
const struct lq_live_binding *lq_rescue_route(const struct lq_session *session,
                                              const char *queue);

/*
 * The path of an empty file that warns later runs of a message that is near the
 * queue's present limit and cannot be copied. Only reading it would show that.
 */
const char *lq_rescue_marker(const struct lq_session *session,
                             const struct lq_queue_info *queue);

/* Creates that file, if it can. */
void lq_rescue_leave_marker(const struct lq_session *session,
                            const struct lq_queue_info *queue);

/*
 * How many more copies would fit, beside those that are due, if each added at
 * least `growth` bytes.
 */
uint64_t lq_rescue_room_for(const struct lq_rescue *rescue, uint64_t growth);

/* The caller ends with lq_rescue_finish(). */
void lq_rescue_init(struct lq_rescue *rescue, struct lq_session *session,
                    const struct lq_queue_info *queue,
                    struct lq_consumer *consumer);

/* To be called for every delivery. LQ_OK, LQ_IO or LQ_NOMEM. */
enum lq_status lq_rescue_note(struct lq_rescue *rescue,
                              const struct lq_delivery *delivery) LQ_CHECK;

/* Returns the item of a delivery tag, or NULL. */
struct lq_rescue_item *lq_rescue_find(const struct lq_rescue *rescue,
                                      uint64_t tag);

/* Forgets a message that the caller has acknowledged. */
void lq_rescue_forget(struct lq_rescue *rescue, uint64_t tag);

/*
 * Replaces the endangered messages by copies, even in a cancelled run. An
 * active consumer may get the copies. May be repeated; lq_rescue_finish()
 * reports.
 */
void lq_rescue_copy(struct lq_rescue *rescue);

/* Writes the unsettled messages to the file; call before the requeue. */
void lq_rescue_save(struct lq_rescue *rescue);

/* Call after the requeue. LQ_REFUSED, with an error, if messages are deleted.
 */
enum lq_status lq_rescue_finish(struct lq_rescue *rescue,
                                enum lq_requeue_end end) LQ_CHECK;

#endif
