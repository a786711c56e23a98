/* A queue whose messages and bindings steps move to another queue. */
#ifndef LQ_STEPS_REPLACED_H
#define LQ_STEPS_REPLACED_H

#include "policy/settings.h"
#include "steps/step.h"

/*
 * The queue with the planned name, or its temporary queue. A rename is the
 * second half of a replacement, with the old queue as the temporary queue.
 */
enum lq_holder { LQ_ORIGINAL, LQ_TEMPORARY, LQ_HOLDER_COUNT };

/* A binding that must always lead to one of the two. */
struct lq_inbound {
    const char *source;
    const char *routing_key;
    bool bound[LQ_HOLDER_COUNT]; /* after the steps so far */
    const struct lq_argument *arguments;
    size_t argument_count;
};

/* A queue that is replaced, or whose replacement an earlier run began. */
struct lq_replaced {
    const struct lq_queue *planned[LQ_HOLDER_COUNT];
    const struct lq_live_queue *live[LQ_HOLDER_COUNT]; /* NULL: missing */
    /*
     * "x-max-length is 1 there, plan says 2". NULL: the queue stays or is
     * missing, and only its temporary queue is deleted.
     */
    const char *why;
    bool renames;  /* LQ_TEMPORARY is the queue under its old name */
    bool reverted; /* differs, but stays: a rollback */
    bool grows;    /* its messages may, against a limit that drops the oldest */
    bool outgrows_old;  /* once moved, its messages may not fit the old queue */
    bool drops_expired; /* the new queue has a TTL, and no dead-letter exchange
                         */
    struct lq_queue_limits former; /* of the old queue, before the run */
    /* of each holder, when messages move to it */
    struct lq_queue_limits limits[LQ_HOLDER_COUNT];
    struct lq_array routes;             /* struct lq_inbound */
    uint64_t messages[LQ_HOLDER_COUNT]; /* after the steps so far */
};

/* The queue whose messages get other settings, or NULL if it is gone. */
static inline const struct lq_live_queue *
lq_old_queue(const struct lq_replaced *item)
{
    return item->why || item->renames
               ? item->live[item->renames ? LQ_TEMPORARY : LQ_ORIGINAL]
               : NULL;
}

/* Whether a step is about either queue of a rename. */
static inline bool lq_step_renames(const struct lq_step *step)
{
    return step->replaced && step->replaced->renames;
}

/* Whether a step gives a replaced or renamed queue the last of its messages. */
static inline bool lq_step_finishes(const struct lq_step *step)
{
    return step->replaced && (step->overlaps || step->kind == LQ_STEP_DRAIN) &&
           step->partner == step->planned->name;
}

/* Whether the temporary queue takes fewer messages than the old and the new. */
static inline bool lq_has_lowest_length(const struct lq_replaced *item)
{
    const uint64_t limit = item->limits[LQ_TEMPORARY].messages;

    return limit < item->former.messages &&
           limit < item->limits[LQ_ORIGINAL].messages;
}

/* The same for bytes. */
static inline bool lq_has_lowest_size(const struct lq_replaced *item)
{
    const uint64_t limit = item->limits[LQ_TEMPORARY].bytes;

    return limit < item->former.bytes &&
           limit < item->limits[LQ_ORIGINAL].bytes;
}

#endif
