/*
 * One move of messages from a queue to another, for move_stage.c, which calls
 * these functions in their order. Statuses are those of lq_execute().
 */
#ifndef LQ_STEPS_MOVE_H
#define LQ_STEPS_MOVE_H

#include "change/steps/exchange.h"
#include "change/steps/headroom.h"
#include "change/steps/stage.h"

struct lq_move {
    struct lq_execution *execution;
    const struct lq_step *step;
    const struct lq_follower *follower; /* or NULL */
    bool is_held; /* publishers by name may run, as the run can hold them */
    struct lq_queue_run *source;
    struct lq_queue_run *target;
    struct lq_queue_stats source_before;
    struct lq_queue_stats target_before;
    bool has_work;   /* the source may have messages, or is not counted yet */
    bool is_begun;   /* lq_move_drain() was called */
    bool is_grouped; /* a backlog whose source is counted after other moves */
    bool is_counted; /* `source_before` is of this moment */
    bool continues;  /* an earlier move of this step has moved the backlog */
    struct lq_transfer_exchange exchange;
    struct lq_headroom headroom;
    const struct lq_queue_limits *limits; /* of the target; NULL: prune */
    struct lq_queue_copy *copy;
    /* Of a temporary source: its transfer exchange. Else NULL. */
    const char *moved_through;
    struct lq_inspection backlog; /* the first messages: `source_before` */
    bool resumes;                 /* an earlier run left the temporary queue */
    bool inherits; /* and this move is the first to meet its messages */
    /* If its consumers must keep the target from dropping: the window. Else 0.
     */
    size_t paced;
    uint64_t room; /* messages that may then follow before the next count */
    bool narrowed; /* the drain was ended to go on with a smaller window */
    uint64_t full_since; /* lq_now_millis() since when `room` is 0; or 0 */
    /* As for lq_move_for(); 0: it does not pause. */
    uint64_t slice_millis;
    uint64_t slice_ends;   /* lq_now_millis(); 0: no message has come yet */
    uint64_t slices_until; /* `moved` at the end of the counted backlog */
    bool is_paused;        /* the drain was ended for that */
    bool was_over_limit;   /* the target, before this move */
    bool deduplicates;
    bool reordered;
    uint64_t moved;
    uint64_t arrived; /* published, and not moved to the source by lilyq */
    uint64_t by_name; /* with `is_held`: moved, and so in no other queue */
    uint64_t dropped;
    uint64_t nacked;
    uint64_t doubtful;
};

/*
 * Before the first step: counts the duplicates that an earlier run may have
 * left in temporary queues. No move could, if a consumer has since taken the
 * other copies.
 */
void lq_count_earlier_duplicates(struct lq_execution *execution);

/* The move of a step, which it borrows. Sends nothing. */
struct lq_move lq_move_of(struct lq_execution *execution,
                          const struct lq_step *step);

/* Opens the private copy of the messages. */
enum lq_status lq_move_open_copy(struct lq_move *move) LQ_CHECK;

/* Sets `has_work` by the count of the source, or refuses to read that. */
enum lq_status lq_move_take_source(struct lq_move *move,
                                   struct lq_queue_stats count) LQ_CHECK;

/* Notes the count of the target of a move with work. Sends nothing. */
void lq_move_take_target(struct lq_move *move, struct lq_queue_stats count);

/* Moves until the source is empty, or until `is_paused`. May be repeated. */
enum lq_status lq_move_drain(struct lq_move *move) LQ_CHECK;

/* Whether lq_move_finish() needs a count of the target. */
bool lq_move_is_checked(const struct lq_move *move);

/* Ends a move that has `status` so far, and judges that count `after` it. */
enum lq_status lq_move_finish(const struct lq_move *move, enum lq_status status,
                              struct lq_queue_stats after) LQ_CHECK;

#endif
