/* Runs moves in turn, between counts and binds that they share. */
#include "steps/move.h"

#include "steps/hold_stage.h"

#include <stdlib.h>

/* A pause requeues messages, so the source must allow so many deliveries. */
#define PAUSE_DELIVERIES 100000

/* Keeps a move for lq_move_for(). */
static enum lq_status keep_paused(struct lq_move *move)
{
    struct lq_arena *const arena = move->execution->session->diags->arena;

    move->is_grouped = false;
    if (!move->source->paused) {
        move->source->paused = lq_clone(arena, move, sizeof(*move));
    }
    return lq_arena_status(arena, LQ_OK);
}

/* Counts the targets of moves that have drained, and pauses or ends each. */
static enum lq_status end_moves(struct lq_move *moves, size_t count)
{
    const char *queues[2 * LQ_MOVES_TOGETHER] = {NULL};
    struct lq_queue_stats stats[2 * LQ_MOVES_TOGETHER];
    bool has_drained = false;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count; ++i) {
        has_drained |= moves[i].is_begun;
    }
    for (size_t i = 0; i < count; ++i) {
        const struct lq_move *const move = &moves[i];

        queues[i] = lq_move_is_checked(move) && !move->is_paused
                        ? move->step->to
                        : NULL;
        queues[count + i] =
            move->is_grouped && has_drained ? move->step->name : NULL;
    }
    const enum lq_status counted = lq_queue_stats_read_all(
        moves->execution->session, queues, 2 * count, stats);

    /* after a loss, the other targets are still judged */
    for (size_t i = 0; i < count; ++i) {
        struct lq_move *const move = &moves[i];

        move->source->has_more = lq_stats_are_proven(&stats[count + i]);
        move->is_paused |= move->is_begun && move->source->has_more;
        status = lq_worse(
            status, move->is_paused ? lq_worse(counted, keep_paused(move))
                                    : lq_move_finish(move, counted, stats[i]));
    }
    return status;
}

/* Drains in turn the moves that were prepared with `status`, and ends all. */
static enum lq_status run_moves(struct lq_move *moves, size_t count,
                                enum lq_status status)
{
    size_t drained = 0;

    while (status == LQ_OK && drained < count) {
        status =
            moves[drained].has_work ? lq_move_drain(&moves[drained]) : LQ_OK;
        drained += status == LQ_OK;
    }
    /* what has moved before a refusal is counted all the same */
    drained = status == LQ_OK || status == LQ_REFUSED ? drained : 0;
    for (size_t i = drained; i < count; ++i) {
        status = lq_move_finish(&moves[i], status,
                                (struct lq_queue_stats){.ready = 0});
    }
    return drained > 0 ? lq_worse(status, end_moves(moves, drained)) : status;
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

/* Counts both queues of each move. */
static enum lq_status count_ends(struct lq_move *moves, size_t count)
{
    struct lq_session *const session = moves->execution->session;
    const bool rollback = moves->execution->rollback;
    const char *queues[2 * LQ_MOVES_TOGETHER] = {NULL};
    struct lq_queue_stats stats[2 * LQ_MOVES_TOGETHER];

    for (size_t i = 0; i < count; ++i) {
        queues[i] = moves[i].step->name;
        /* a target that is down must not stop the rollback of an empty queue */
        queues[count + i] = rollback ? NULL : moves[i].step->to;
    }
    enum lq_status status =
        lq_queue_stats_read_all(session, queues, 2 * count, stats);

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_queue_stats *const target = &stats[count + i];

        status = lq_move_take_source(&moves[i], stats[i]);
        if (status == LQ_OK && moves[i].has_work && rollback) {
            status = lq_queue_stats_read(session, moves[i].step->to, target);
        }
        if (status == LQ_OK && moves[i].has_work) {
            lq_move_take_target(&moves[i], *target);
        }
    }
    return status;
}

static enum lq_status start_moves(struct lq_move *moves, size_t count)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        moves[i].is_counted = count == 1;
        moves[i].is_grouped = count > 1 && !moves[i].step->overlaps;
        status = lq_move_open_copy(&moves[i]);
    }
    status = status == LQ_OK ? count_ends(moves, count) : status;
    status = status == LQ_OK ? bind_exchanges(moves, count) : status;
    return run_moves(moves, count, status);
}

enum lq_status lq_move_stage(const struct lq_stage *stage)
{
    struct lq_move *const moves = calloc(stage->count, sizeof(*moves));

    for (size_t i = 0; moves && i < stage->count; ++i) {
        moves[i] = lq_move_of(stage->execution, &stage->steps[i]);
    }
    const enum lq_status status =
        moves ? start_moves(moves, stage->count) : LQ_NOMEM;

    free(moves);
    return status;
}

enum lq_status lq_move_for(struct lq_execution *execution,
                           const struct lq_step *step, uint64_t millis)
{
    struct lq_move *const paused =
        lq_queue_run_of(execution, step->name)->paused;

    if (step->replaced->limits[LQ_TEMPORARY].deliveries < PAUSE_DELIVERIES) {
        millis = 0;
    }
    if (!paused) {
        struct lq_move move = lq_move_of(execution, step);

        move.slice_millis = millis;
        return start_moves(&move, 1);
    }
    /* only a drain that runs on sees that publishers keep it from ending */
    paused->slice_millis =
        step->is_fed && paused->moved >= paused->source_before.ready ? 0
                                                                     : millis;
    return run_moves(paused, 1, LQ_OK);
}

enum lq_status lq_move_end(struct lq_queue_run *source, enum lq_status status)
{
    if (!source->paused) {
        return status;
    }
    source->paused->has_work = source->paused->is_paused = false;
    return run_moves(source->paused, 1, status);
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
    const enum lq_status status = start_moves(&move, 1);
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
               ? lq_session_busy(execution->session, LQ_BY_NAME_TEXT,
                                 step->name)
               : status;
}
