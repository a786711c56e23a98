/*
 * With at-least-once, a queue holds its dead letters while their target is
 * full. Nothing is lost, but the held messages count towards the limit of the
 * source queue, and keep that queue from getting empty.
 */
#ifndef LQ_LOSS_HELD_H
#define LQ_LOSS_HELD_H

#include "change/loss/loss.h"

/* A queue that needs room in a queue that it dead-letters to. */
struct lq_room_need {
    /* Each node is of the last state that has its queue. */
    const struct lq_queue_node *source;
    const struct lq_queue_node *target;
    /* The run waits until the source is empty. Otherwise, the source begins to
       hold what a dead-letter queue refuses, and `cause` says why. */
    bool is_awaited;
    struct lq_loss_cause cause;
};

/* The messages in a target, and those in the sources that the run waits for. */
struct lq_room_use {
    uint64_t messages; /* that count towards its limit */
    uint64_t held; /* of `messages`, the dead letters that it holds itself */
    uint64_t consumers;
    uint64_t bytes;
    uint64_t arriving; /* messages in those sources */
    uint64_t arriving_bytes;
    const char *sender; /* such a source that has messages; or NULL */
};

/* Lists the struct lq_room_need of a change, without I/O. */
struct lq_array lq_room_needs_find(const struct lq_vhost_change *change);

/* Whether a need's target is too full for its source's dead letters. Pure. */
bool lq_room_is_lacking(const struct lq_room_need *need,
                        struct lq_room_use use);

/*
 * Counts the queues of the needs. Adds an error for each target that lacks
 * room, and appends a refused struct lq_message_loss to `losses`. Connects and
 * returns as lq_losses_count().
 */
enum lq_status lq_refuse_full_targets(struct lq_session *session,
                                      const struct lq_vhost_change *change,
                                      struct lq_array *losses) LQ_CHECK;

#endif
