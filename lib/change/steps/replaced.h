/* A queue whose messages and bindings steps move to another queue. */
#ifndef LQ_STEPS_REPLACED_H
#define LQ_STEPS_REPLACED_H

#include "change/steps/step.h"
#include "change/steps/switch/state.h"
#include "core/base/quantity.h"
#include "core/policy/settings.h"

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

/* The connections that a switch has closed, or may have to close. */
struct lq_closed {
    const char *text;          /* of those that were closed last */
    struct lq_map clients;     /* set: lq_client_of() each closed connection */
    struct lq_array users;     /* const char *: of the clients, each once */
    struct lq_map connections; /* set of names: seen since the first attempt */
    struct lq_array
        early;          /* const char *: opened before the last attempt ended */
    uint64_t noted_at;  /* lq_unix_millis() of lq_note_connections(); or 0 */
    uint64_t early_due; /* lq_now_millis() when to look at those next */
    uint64_t
        earlier_at;     /* lq_unix_millis() of an earlier run's closing; or 0 */
    uint64_t closed_at; /* lq_unix_millis() of this run's first closing; or 0 */
    /* lq_now_millis() from which consumers are given time to attach. */
    uint64_t trial_began_at;
    /* `early` has all since an earlier run, which has left no queue missing. */
    bool may_be_at_work;
    bool has_cancelled; /* consumers whose connections it failed to close */
};

/*
 * A Lily consumer waits for its entry's retry backoff before it reconnects, and
 * again if that try fails. Each further failure doubles the pause.
 */
struct lq_reconnect_backoff {
    uint64_t first_millis;
    uint64_t max_millis;
};

/*
 * The longest time from `now` to the next try of a consumer that has failed
 * since `closed_at`, which is 0 if it was not closed. A doubled pause is as
 * long as all pauses before it.
 */
static inline uint64_t lq_reconnect_millis(struct lq_reconnect_backoff backoff,
                                           uint64_t closed_at, uint64_t now)
{
    const uint64_t away = closed_at > 0 ? now - lq_min(now, closed_at) : 0;

    return lq_max(backoff.first_millis, lq_min(away, backoff.max_millis));
}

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
    struct lq_reconnect_backoff backoff; /* the longest of its consumers */
    uint64_t trial_millis; /* for a consumer to attach to each new queue */
    /* Of the vhost, if that changes with the queues; else both are NULL. */
    const char *default_type;
    const char *former_default_type;
    /* To check that change for delay queues; NULL if it is forced. */
    const struct lq_delay_search *delay_search;
    /* Results of its switch, for the rollback: see switch/decide.c. */
    enum lq_switch_state state;
    struct lq_closed closed;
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
    bool was_bound_twice; /* both holders were found with one route */
    bool is_starved; /* it was found without a route that the other may have */
    bool is_polled;  /* it has workers that use basic.get, and no consumer */
    bool gets_rejects_by_name; /* a companion, from a queue with consumers */
    bool renames;  /* LQ_TEMPORARY is the queue under its old name */
    bool reverted; /* differs, but stays: a rollback */
    bool grows;    /* its messages may, against a limit that drops the oldest */
    bool outgrows_old;  /* once moved, its messages may not fit the old queue */
    bool drops_expired; /* the new queue has a TTL, and no dead-letter exchange
                         */
    /* Before this lq_now_millis(), it must get no message: lq_leader_renew().
     */
    uint64_t saved_at;
    struct lq_queue_limits former; /* of the old queue, before the run */
    /* of each holder, when messages move to it */
    struct lq_queue_limits limits[LQ_HOLDER_COUNT];
    struct lq_array routes;             /* struct lq_inbound */
    uint64_t messages[LQ_HOLDER_COUNT]; /* after the steps so far */
    enum lq_replacement_outcome outcome;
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

/* Whether a consumer must attach to the new queue. Polling does not show. */
static inline bool lq_has_trial(const struct lq_replaced *item)
{
    return item->handover && !item->is_polled;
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
