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

/* The binding of a route to the queue of a step. */
static inline struct lq_binding lq_route_binding(const struct lq_inbound *route,
                                                 const struct lq_step *step)
{
    return (struct lq_binding){.source = route->source,
                               .destination = step->name,
                               .routing_key = route->routing_key,
                               .role = step->role,
                               .logical = step->logical,
                               .arguments = route->arguments,
                               .argument_count = route->argument_count};
}

struct lq_consumer;

/* How far the consumers of a handover have come with the old queues. */
struct lq_consumption {
    uint64_t began;       /* 0: they are not awaited */
    uint64_t progressed;  /* when the backlog last shrank */
    uint64_t reviewed;    /* when the progress was last reported */
    uint64_t highest;     /* the backlog when the wait began */
    uint64_t lowest;      /* and since */
    uint64_t feeds_until; /* waiting messages go to the old queues; 0: no */
    unsigned feedings;    /* such periods so far */
};

/*
 * The replacement of an application's queues while it runs. Its consumers empty
 * the old queues, and attach to the new queues after their connections were
 * closed. Its queues without consumers, the companions, are emptied before and
 * filled afterwards. The steps of different handovers overlap.
 */
struct lq_handover {
    const char *name;       /* of one of its queues */
    uint64_t messages;      /* ready in its queues when it was planned */
    bool resumes;           /* an earlier run has closed the connections */
    struct lq_steps queues; /* an LQ_STEP_ATTACH for each, companions too */
    /* Of the vhost, if that changes with the queues; else both are NULL. */
    const char *default_type;
    const char *former_default_type;
    /* Private to the executor. Times are those of lq_now_millis(). */
    size_t next;    /* the index of its next step */
    uint64_t due;   /* when that step is to run again; 0: it does not wait */
    uint64_t began; /* its trial, or before that itself; 0: it has not begun */
    struct lq_consumption consumption;
    struct lq_consumer *watcher; /* looks for messages by name; or NULL */
    uint64_t watch_ends;         /* 0: that has not begun */
    bool is_busy;    /* the next attempt closes consumers that hold messages */
    bool was_busy;   /* an attempt has done so */
    bool has_passed; /* its trial */
    uint64_t failed_at;    /* of the first attempt that has failed; 0: none */
    unsigned closings;     /* attempts that have come as far as closing */
    bool has_read_keys;    /* of closing_keys.h */
    bool has_cancelled;    /* consumers whose connections it failed to close */
    uint64_t closed_at;    /* lq_unix_millis() of an earlier run's closing */
    const char *closed;    /* the connections that were closed last */
    struct lq_map clients; /* set: lq_client_of() each closed connection */
    struct lq_map
        connections; /* set of names: those seen since the first attempt */
    struct lq_array
        early;          /* const char *: opened before the last attempt ended */
    uint64_t early_due; /* when to look at those next */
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
    struct lq_handover *handover;     /* NULL: lilyq moves its backlog */
    struct lq_handover *companion_of; /* or NULL; never with `handover` */
    const struct lq_queue *restored; /* the old queue, for a trial that fails */
    bool is_live; /* this run or an earlier one has given it a handover */
    /* It is of an earlier run's handover, and the temporary queue has all
     * routes. */
    bool is_on_trial;
    bool gets_rejects_by_name; /* a companion, from a queue with consumers */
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

/* The handover that switches a queue, with or without consumers; or NULL. */
static inline struct lq_handover *lq_switched_by(const struct lq_replaced *item)
{
    return item->handover ? item->handover : item->companion_of;
}

/* Whether consumers can empty the old queue, and find the new one. */
static inline bool lq_may_hand_over(const struct lq_replaced *item)
{
    return item->why && item->planned[LQ_ORIGINAL]->role != LQ_ROLE_RETRY;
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
