/* Shared by the files of the executor. Statuses are those of lq_execute(). */
#ifndef LQ_STEPS_STAGE_H
#define LQ_STEPS_STAGE_H

#include "change/steps/execute.h"
#include "change/steps/replaced.h"
#include "change/steps/switch/decide.h"
#include "core/base/quantity.h"
#include "messages/transfer/delete.h"
#include "messages/transfer/inspect.h"

/* The most moves that are counted together. */
#define LQ_MOVES_TOGETHER 16

/* Assumed until a larger message is seen. */
#define LQ_USUAL_MESSAGE_BYTES 4096

/* Messages that were published one after another, and expire together. */
struct lq_expiry {
    uint64_t at; /* lq_now_millis() at the earliest */
    uint64_t messages;
};

/* What a run knows about a queue since the queue was declared. */
struct lq_queue_run {
    struct lq_depth depth; /* since it last lost a route or messages */
    bool observed;         /* `depth` is set */
    bool only_ready;       /* as in struct lq_depth */
    /* lq_now_millis() from which it may get messages: see lq_leader_settle() */
    uint64_t saved_at;
    bool bind_failed;
    bool is_replaced; /* deleted, and declared again */
    enum lq_deleted deleted;
    uint64_t consumers; /* that it had when their connections were closed */
    struct lq_inspection backlog; /* that it had when its first move began */
    struct lq_inspection got;     /* all that was published to it */
    struct lq_array expiries;     /* struct lq_expiry: those with a TTL */
    uint64_t took;                /* confirmed messages among `got` */
    uint64_t earlier;    /* what it held before this run moved messages to it */
    uint64_t gave;       /* of both: moved on, or reported as missing */
    uint64_t expired;    /* reported as missing, and put down to a TTL */
    uint64_t counted;    /* found after the move of a backlog; 0: no count */
    uint64_t counted_at; /* lq_now_millis() */
    bool has_others;     /* consumers, or not just `took`, when last counted */
    bool has_exchange;   /* its transfer exchange was declared */
    uint64_t duplicates; /* that this run may have put in it */
    uint64_t earlier_duplicates; /* that an earlier run may have left in it */
    uint64_t excess;             /* messages moved in after it was full */
    uint64_t by_name; /* moved out; published to the default exchange */
    /* Of its last message by name; NULL if that was no dead letter. */
    const char *dead_letter_source;
    struct lq_move *paused; /* the move from it that lq_move_for() has paused */
    struct lq_aside_queue
        *aside;          /* takes what a move from it cannot publish; or NULL */
    bool awaits_held;    /* its held messages have passed lq_check_delayed() */
    unsigned late_moves; /* of what arrived after it was unbound */
    /* Of a queue of a handover. */
    /* When a count of 0 proves that its backlog is gone; 0: it is bound. */
    uint64_t provable_at;
    bool was_emptied;     /* such a count has come since it was last fed */
    bool is_unwatched;    /* messages by name show only after the closing */
    bool was_fed;         /* with messages of its temporary queue */
    bool accepts_by_name; /* late messages by name prove no publisher */
    bool warned_of_expiry;
    bool warned_of_overflow;
    bool is_overflowing; /* a move was refused, and it has no consumer */
    /* lq_now_millis() since when it has neither consumers nor a hold; or 0. */
    uint64_t unconsumed_since;
    uint64_t waiting;       /* in its temporary queue, when last counted */
    uint64_t waiting_since; /* lq_now_millis(); 0: not known */
    uint64_t
        checked; /* of those: known to be unique, or counted as duplicates */
    uint64_t idle_since; /* it has none ready while some wait; 0: not so */
    uint64_t given_back; /* ready once its closed consumers were gone */
    uint64_t shrank_at;  /* when its total last fell */
};

/* Consecutive steps that run together. */
struct lq_stage {
    struct lq_execution *execution;
    const struct lq_step *steps; /* the execution's, or a handover's `queues` */
    size_t count;
};

/* The state of a queue that some step names. */
static inline struct lq_queue_run *
lq_queue_run_of(const struct lq_execution *execution, const char *queue)
{
    return lq_map_get(&execution->queues, queue);
}

/* The same for the queue of a stage's step. */
static inline struct lq_queue_run *lq_run_at(const struct lq_stage *stage,
                                             size_t index)
{
    return lq_queue_run_of(stage->execution, stage->steps[index].name);
}

/* Discards the evidence so far that a queue is empty. */
static inline void lq_observe_again(const struct lq_execution *execution,
                                    const char *queue)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, queue);

    run->depth = lq_depth_of(queue);
    run->depth.only_ready = run->only_ready;
    run->observed = true;
}

/* The same, but the broker still guards the deletion of a classic queue. */
static inline void lq_forget_messages(const struct lq_execution *execution,
                                      const char *queue)
{
    struct lq_depth *const depth = &lq_queue_run_of(execution, queue)->depth;
    const bool classic = depth->classic;

    lq_observe_again(execution, queue);
    depth->classic = classic;
}

/*
 * The TTL in the `limits` of a holder, or LQ_UNLIMITED if it explains no loss:
 * a temporary queue's counts only if the old or the new queue has it too.
 */
static inline uint64_t lq_explaining_ttl(const struct lq_replaced *item,
                                         const struct lq_queue_limits *limits)
{
    return limits->ttl_millis >= lq_min(item->limits[LQ_ORIGINAL].ttl_millis,
                                        item->former.ttl_millis)
               ? limits->ttl_millis
               : LQ_UNLIMITED;
}

/* How many messages a queue takes, if they have the usual size. */
static inline uint64_t lq_usual_capacity(const struct lq_queue_limits *limits)
{
    return lq_min(limits->messages, limits->bytes / LQ_USUAL_MESSAGE_BYTES);
}

/*
 * Whether the settings leave a queue that only lilyq consumes none but ready
 * messages. A publisher may still delay some: see lq_may_get_delayed().
 */
static inline bool lq_holds_nothing(const struct lq_queue_limits *limits)
{
    return limits->known && !limits->at_least_once &&
           !limits->has_delayed_retry;
}

/* Whether a queue would hold back a message with a future delivery time. */
static inline bool lq_may_get_delayed(const struct lq_execution *execution,
                                      const struct lq_queue_limits *limits)
{
    return limits->quorum &&
           lq_broker_may(execution->session->version, LQ_DOES_DELIVERY_TIME);
}

/* Whether the switch of a step is putting its former queues back. */
static inline bool lq_goes_back(const struct lq_step *step)
{
    return step->handover &&
           lq_switch_has(step->handover->state, LQ_SWITCH_GOES_BACK);
}

/* Names the queue to count for the step at `index` of a stage; NULL: none. */
typedef const char *lq_pick_fn(const struct lq_stage *stage, size_t index);

/*
 * stage.c: counts those queues in one round trip. `*out` has an item for each
 * step, in the session's arena.
 */
enum lq_status lq_count_stage(const struct lq_stage *stage, lq_pick_fn *pick,
                              struct lq_queue_stats **out) LQ_CHECK;

/* delete.c: deletes the queues of a stage once they are proven empty. */
enum lq_status lq_delete_stage(const struct lq_stage *stage) LQ_CHECK;

/* delete.c: refuses if a quorum queue of the stage has no leader. */
enum lq_status lq_check_leaders(const struct lq_stage *stage) LQ_CHECK;

/* delete.c: the deletion of a step's queue; a failed trial restores the old. */
struct lq_deletion lq_queue_deletion(const struct lq_execution *execution,
                                     const struct lq_step *step);

/* delete.c: takes over the results of such deletions. */
void lq_note_deletions(struct lq_execution *execution,
                       const struct lq_deletion *deletions, size_t count);

/* execute.c: the stage that begins with the step at index `first`. */
struct lq_stage lq_stage_at(struct lq_execution *execution, size_t first);

/* execute.c: runs a stage that waits for no application, and counts it. */
enum lq_status lq_take_stage(const struct lq_stage *stage) LQ_CHECK;

/* execute.c: counts a stage as done, and reports that. */
void lq_stage_done(const struct lq_stage *stage);

/*
 * switch/run.c: takes the steps of the handovers from index `*next` on, side by
 * side, and moves behind them.
 */
enum lq_status lq_run_switches(struct lq_execution *execution,
                               size_t *next) LQ_CHECK;

/*
 * group.c: takes the steps that empty the queue of the move at index `*next`
 * and switch its routes, together with those of the next queues whose backlogs
 * are short, and moves behind them.
 */
enum lq_status lq_take_group(struct lq_execution *execution,
                             size_t *next) LQ_CHECK;

/* group.c: whether such steps begin at an index. */
bool lq_begins_group(const struct lq_execution *execution, size_t index);

/* group.c: readies the refills among these steps for lq_move_ahead(). */
enum lq_status lq_prepare_refills(const struct lq_stage *rest) LQ_CHECK;

/* switch/read.c: updates `waiting` of each queue, and warns if it falls. */
enum lq_status lq_count_waiting(const struct lq_stage *stage) LQ_CHECK;

/*
 * unbind.c: takes the routes from the queues of a handover once more, since a
 * client may bind them at each start, and counts the duplicates of that.
 */
enum lq_status lq_unbind_again(const struct lq_stage *stage) LQ_CHECK;

/* unbind.c: whether a queue may have a binding other than lilyq's for moves. */
enum lq_status lq_may_be_bound(struct lq_session *session, const char *queue,
                               bool *out) LQ_CHECK;

/* unbind.c: the same for up to LQ_EARLY_REQUESTS planned queues at once. */
enum lq_status lq_find_bound(const struct lq_stage *stage, bool *out) LQ_CHECK;

/* tally.c: says once that messages may have expired while they waited for it.
 */
void lq_warn_of_expiry(struct lq_execution *execution, const char *queue);

/* closing.c: warns unless all consumers return to the queue of a trial. */
enum lq_status lq_count_consumers(struct lq_execution *execution,
                                  const struct lq_step *step) LQ_CHECK;

/*
 * move_stage.c: runs up to LQ_MOVES_TOGETHER moves in turn, and counts their
 * messages and duplicates. Among several backlogs, what a source gets during
 * its move may stay for lq_move_more().
 */
enum lq_status lq_move_stage(const struct lq_stage *stage) LQ_CHECK;

/* move_stage.c: moves what a bound source has got since its backlog moved. */
enum lq_status lq_move_more(struct lq_execution *execution,
                            const struct lq_step *step) LQ_CHECK;

/*
 * move_stage.c: one move from a temporary queue, which may pause after `millis`
 * (0: never). That sets `paused` of that queue, and the next call goes on.
 */
enum lq_status lq_move_for(struct lq_execution *execution,
                           const struct lq_step *step,
                           uint64_t millis) LQ_CHECK;

/* move_stage.c: readies moves together, and keeps each as `paused`. */
enum lq_status lq_move_prepare(const struct lq_stage *stage) LQ_CHECK;

/* move_stage.c: begins such a move before its step; lq_move_for() ends it. */
enum lq_status lq_move_ahead(struct lq_move *move) LQ_CHECK;

/* move_stage.c: ends the paused move from a queue, if any, and counts it. */
enum lq_status lq_move_abandon(struct lq_queue_run *source,
                               bool is_connected) LQ_CHECK;

/*
 * move_stage.c: moves what has reached the unbound queue of a step to its
 * partner, and refuses if some of it was published by name.
 */
enum lq_status lq_move_late(struct lq_execution *execution,
                            const struct lq_step *step) LQ_CHECK;

/*
 * tally.c: judges the target of a move by its count `after` the move. A loss is
 * an error and sets `has_loss`, but is LQ_OK: the queue must be in service.
 */
enum lq_status lq_count_target(const struct lq_move *move,
                               struct lq_queue_stats after) LQ_CHECK;

/* The same after the last step, for each queue that the steps have finished. */
enum lq_status lq_count_again(const struct lq_stage *all) LQ_CHECK;

/* The same for what has left an empty temporary queue, which `step` deletes. */
enum lq_status lq_count_returned(struct lq_execution *execution,
                                 const struct lq_step *step) LQ_CHECK;

/*
 * wait.c: waits until the queues of a stage are proven empty. What still
 * reaches a queue whose messages were moved is moved too.
 */
enum lq_status lq_wait_until_empty(const struct lq_stage *stage) LQ_CHECK;

/*
 * wait.c: refuses if the queue of a step, whose depth was just read, holds
 * delayed messages for longer than the run would wait.
 */
enum lq_status lq_check_delayed(const struct lq_execution *execution,
                                const struct lq_step *step,
                                const struct lq_depth *depth) LQ_CHECK;

/* unbind.c: after a stage's unbinds, deletes the bindings that they missed. */
enum lq_status lq_unbind_remaining(const struct lq_stage *stage) LQ_CHECK;

/*
 * guard.c: reads the bindings again, and refuses if a queue or exchange of the
 * stage has one that the steps did not foresee.
 */
enum lq_status lq_guard_bindings(const struct lq_stage *stage) LQ_CHECK;

#endif
