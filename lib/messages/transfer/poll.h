/* Asking the broker again and again, in memory that does not grow. */
#ifndef LQ_TRANSFER_POLL_H
#define LQ_TRANSFER_POLL_H

#include "core/base/clock.h"
#include "messages/transfer/session.h"

/* The usual pauses between two rounds. */
#define LQ_QUICK_POLL_MILLIS 100
#define LQ_POLL_MILLIS 250
#define LQ_SLOW_POLL_MILLIS 500

/*
 * Between lq_scratch_enter() and lq_scratch_leave(), `session->diags->arena` is
 * an arena that leaving frees. That includes the answers of the management API
 * and of AMQP. Scratches may nest.
 *
 * These outlast it: errors and warnings, the reason of lq_session_busy(), the
 * remedy's options, locks, the barrier, AMQP connections, what
 * lq_session_survey() reads, and whatever goes through an arena pointer that
 * was taken before, such as that of a map.
 *
 * Nothing else does. So do not move messages or change the virtual host in a
 * scratch, and copy a result with lq_diags_keep().
 */
struct lq_scratch_arena {
    struct lq_arena arena;
    struct lq_diags *diags;
};

void lq_scratch_enter(struct lq_scratch_arena *scratch,
                      const struct lq_session *session);

/* Returns `status`, or LQ_NOMEM if an allocation has failed. */
enum lq_status lq_scratch_leave(struct lq_scratch_arena *scratch,
                                enum lq_status status) LQ_CHECK;

/*
 * A loop that asks until it has its answer, or its time is over:
 *
 *     struct lq_poll poll = lq_poll_of(session, 5000, 250);
 *
 *     while (lq_poll_next(&poll, &status)) {
 *         status = lq_queue_stats_read(session, queue, &stats);
 *         poll.is_done = stats.ready == 0;
 *     }
 *
 * The first round is an ordinary part of the caller. Each later one has a
 * scratch, which the next round frees. So what the last round has read stays
 * valid after the loop, and a round must not use what the one before has read.
 * End the loop through `is_done` or the status, not by `break` or `return`, and
 * judge a timeout after the loop.
 */
struct lq_poll {
    const struct lq_session *session;
    /* The caller may change these in any round. */
    uint64_t until; /* of lq_now_millis(): no pause begins from then on */
    uint64_t pause_millis;
    bool is_done;
    /* No round gets a scratch, as for rounds that move messages or add up what
       they read. Set it before the loop. */
    bool keeps_memory;
    /* Begun so far. A caller who has asked once already starts with 1. */
    size_t rounds;
    /* Private; it lives as long as the caller's arena. NULL: not needed yet. */
    struct lq_arena *scratch;
};

/* A poll that lasts `millis` from now, or for ever with LQ_NEVER. */
struct lq_poll lq_poll_of(const struct lq_session *session, uint64_t millis,
                          uint64_t pause_millis);

/*
 * Begins a round, after a pause as by lq_session_sleep() unless it is the
 * first. False if `*status` is a failure, or becomes one during the pause; if
 * the poll is done; or if its time is over, which is no failure.
 */
bool lq_poll_next(struct lq_poll *poll, enum lq_status *status) LQ_CHECK;

#endif
