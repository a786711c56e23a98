/* Runs moves in turn, between counts and binds that they share. */
#include "change/steps/move.h"

#include "change/steps/by_name.h"
#include "change/steps/hold_stage.h"

#include <stdlib.h>

/* A pause requeues messages, so the source must allow so many deliveries. */
#define PAUSE_DELIVERIES 100000
/* For which a move ahead of its step may keep the next queues waiting. */
#define AHEAD_MILLIS 1000

/* Ends a move without a count of its target, which only a failure may skip. */
static enum lq_status end_uncounted(const struct lq_move *move,
                                    enum lq_status status)
{
    return lq_move_finish(move, status, (struct lq_queue_stats){.ready = 0});
}

/*
 * Ends the move that has `drained`, and readies the `next`, with one round trip
 * for their counts. Either may be NULL.
 */
static enum lq_status count_between(struct lq_session *session,
                                    const struct lq_move *drained,
                                    struct lq_move *next)
{
    const char *const queues[] = {
        drained && lq_move_is_checked(drained) ? drained->step->to : NULL,
        next ? next->step->name : NULL, next ? next->step->to : NULL};
    struct lq_queue_stats stats[LQ_COUNT_OF(queues)];
    enum lq_status status =
        lq_queue_stats_read_all(session, queues, LQ_COUNT_OF(queues), stats);

    /* the queues of the next move keep no loss of this one from being seen */
    if (drained) {
        status = lq_worse(
            status, lq_move_finish(drained, stats[0].exists ? LQ_OK : status,
                                   stats[0]));
    }
    if (status == LQ_OK && next) {
        status = lq_move_take_source(next, stats[1]);
    }
    if (status == LQ_OK && next && next->has_work) {
        lq_move_take_target(next, stats[2]);
    }
    return status;
}

/* Ends a move that has drained, or keeps it for lq_move_for() if it pauses. */
static enum lq_status end_or_pause(const struct lq_move *move)
{
    struct lq_session *const session = move->execution->session;
    struct lq_arena *const arena = session->diags->arena;

    if (!move->is_paused) {
        return count_between(session, move, NULL);
    }
    if (!move->source->paused) {
        move->source->paused = lq_clone(arena, move, sizeof(*move));
    }
    return lq_arena_status(arena, LQ_OK);
}

/* Finds the moves that have work. A target is asked about only for those. */
static enum lq_status count_sources(struct lq_move *moves, size_t count)
{
    const char *queues[LQ_MOVES_TOGETHER] = {NULL};
    struct lq_queue_stats stats[LQ_MOVES_TOGETHER];

    for (size_t i = 0; i < count; ++i) {
        queues[i] = moves[i].step->name;
    }
    enum lq_status status = lq_queue_stats_read_all(moves->execution->session,
                                                    queues, count, stats);

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        status = lq_move_take_source(&moves[i], stats[i]);
    }
    return status;
}

/* Binds the transfer exchanges that are sure to get a message. */
static enum lq_status bind_exchanges(struct lq_move *moves, size_t count)
{
    struct lq_transfer_exchange *exchanges[LQ_MOVES_TOGETHER] = {NULL};
    size_t wanted = 0;

    for (struct lq_move *move = moves; move < moves + count; ++move) {
        if (move->source_before.ready > 0 &&
            move->source_before.consumers == 0 && !move->exchange.is_direct) {
            move->target->has_exchange = true;
            exchanges[wanted++] = &move->exchange;
        }
    }
    return lq_transfer_exchange_bind_all(exchanges, wanted, "");
}

/* Does what the moves share before the first of them. */
static enum lq_status prepare_moves(struct lq_move *moves, size_t count)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        moves[i].is_grouped = count > 1 && !moves[i].step->overlaps;
        status = lq_move_open_copy(&moves[i]);
    }
    /* consumers wait for a switch, which counts both queues all the time */
    if (status != LQ_OK || (count == 1 && moves->step->handover)) {
        return status;
    }
    status = count_sources(moves, count);
    return status == LQ_OK ? bind_exchanges(moves, count) : status;
}

/* Each target is counted right before its move, and right after it. */
static enum lq_status run_moves(struct lq_move *moves, size_t count)
{
    struct lq_session *const session = moves->execution->session;
    const struct lq_move *drained = NULL;
    enum lq_status status = prepare_moves(moves, count);

    for (struct lq_move *move = moves; move < moves + count; ++move) {
        if (status == LQ_OK && move->has_work) {
            status = count_between(session, drained, move);
            drained = NULL;
        }
        if (status == LQ_OK && move->has_work) {
            status = lq_move_drain(move);
        }
        if (status == LQ_OK && move->has_work) {
            drained = move;
        } else {
            status = end_uncounted(move, status);
        }
    }
    return drained ? lq_worse(status, end_or_pause(drained)) : status;
}

enum lq_status lq_move_stage(const struct lq_stage *stage)
{
    struct lq_move *const moves = calloc(stage->count, sizeof(*moves));

    for (size_t i = 0; moves && i < stage->count; ++i) {
        moves[i] = lq_move_of(stage->execution, &stage->steps[i]);
    }
    const enum lq_status status =
        moves ? run_moves(moves, stage->count) : LQ_NOMEM;

    free(moves);
    return status;
}

enum lq_status lq_move_prepare(const struct lq_stage *stage)
{
    struct lq_move *const moves = lq_alloc_array(
        stage->execution->session->diags->arena, stage->count, sizeof(*moves));

    for (size_t i = 0; moves && i < stage->count; ++i) {
        moves[i] = lq_move_of(stage->execution, &stage->steps[i]);
        moves[i].source->paused = &moves[i];
    }
    return moves ? prepare_moves(moves, stage->count) : LQ_NOMEM;
}

static bool may_pause(const struct lq_step *step)
{
    return step->replaced->limits[LQ_TEMPORARY].deliveries >= PAUSE_DELIVERIES;
}

enum lq_status lq_move_ahead(struct lq_move *move)
{
    enum lq_status status =
        move->has_work && may_pause(move->step)
            ? count_between(move->execution->session, NULL, move)
            : LQ_OK;

    if (status == LQ_OK && move->is_counted) {
        move->slice_millis = AHEAD_MILLIS;
        status = lq_move_drain(move);
        move->is_grouped = false; /* the next drain must reach the end */
    }
    return status == LQ_OK && move->is_begun ? LQ_OK
                                             : end_uncounted(move, status);
}

enum lq_status lq_move_for(struct lq_execution *execution,
                           const struct lq_step *step, uint64_t millis)
{
    struct lq_move *const paused =
        lq_queue_run_of(execution, step->name)->paused;
    enum lq_status status = LQ_OK;

    if (!may_pause(step)) {
        millis = 0;
    }
    if (!paused) {
        struct lq_move move = lq_move_of(execution, step);

        move.slice_millis = millis;
        return run_moves(&move, 1);
    }
    if (millis > 0 && paused->slices_until == 0) {
        struct lq_queue_stats left;

        status = lq_queue_stats_read(execution->session, step->name, &left);
        paused->slices_until = paused->moved + left.ready;
    }
    /* only a drain that runs on sees that publishers keep it from ending */
    paused->slice_millis =
        step->is_fed && paused->moved >= paused->slices_until ? 0 : millis;
    status = status == LQ_OK ? lq_move_drain(paused) : status;
    return status == LQ_OK ? end_or_pause(paused)
                           : end_uncounted(paused, status);
}

enum lq_status lq_move_abandon(struct lq_queue_run *source, bool is_connected)
{
    const struct lq_move *const move = source->paused;

    if (!move) {
        return LQ_OK;
    }
    /* a whole backlog that has moved ahead of its step is judged as usual */
    return is_connected && !move->is_paused
               ? count_between(move->execution->session, move, NULL)
               : end_uncounted(move, LQ_REFUSED);
}

enum lq_status lq_move_more(struct lq_execution *execution,
                            const struct lq_step *step)
{
    struct lq_move move = lq_move_of(execution, step);

    move.continues = move.target->took > 0;
    return run_moves(&move, 1);
}

enum lq_status lq_move_rest(struct lq_execution *execution,
                            const struct lq_step *step,
                            const struct lq_follower *follower)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, step->name);
    const bool classic = run->depth.classic;
    struct lq_step rest = *step;

    rest.to = rest.partner;
    rest.overlaps = true;
    struct lq_move move = lq_move_of(execution, &rest);

    move.follower = follower;
    const enum lq_status status = run_moves(&move, 1);
    run->depth.classic = classic; /* so the broker still guards the deletion */
    return status;
}

enum lq_status lq_move_late(struct lq_execution *execution,
                            const struct lq_step *step)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, step->name);
    const uint64_t by_name = run->by_name;
    const enum lq_status status = lq_move_rest(execution, step, NULL);

    run->by_name = run->accepts_by_name ? by_name : run->by_name;
    return status == LQ_OK && run->by_name > by_name
               ? lq_session_busy(
                     execution->session, "%s",
                     lq_by_name_text(execution, step->name, false, ""))
               : status;
}
