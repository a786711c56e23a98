/* What the stages of the executor do about a hold: see hold.h. */
#ifndef LQ_STEPS_HOLD_STAGE_H
#define LQ_STEPS_HOLD_STAGE_H

#include "change/steps/stage.h"
#include "messages/transfer/drain.h"

/*
 * Empties the unbound queues of a stage into their partners while they still
 * get messages by name, and begins the hold, which must be off. Queues that are
 * replaced already, have consumers or empty themselves are left alone.
 *
 * With LQ_OK the hold is on, and the proof that the queues are empty begins.
 * An alarm may leave messages in all of them but one: replace those that are
 * empty, end the hold, and call this again. On the way back of a switch, it may
 * leave messages in all. With another status, the hold is off.
 */
enum lq_status lq_move_until_held(const struct lq_stage *stage) LQ_CHECK;

/*
 * move_stage.c: moves what has reached the unbound queue of a step to its
 * partner, by name or not. `follower` is as in struct lq_drain.
 */
enum lq_status lq_move_rest(struct lq_execution *execution,
                            const struct lq_step *step,
                            const struct lq_follower *follower) LQ_CHECK;

/*
 * Before a step deletes an exchange that is replaced: begins the hold, and
 * proves again that no dead letter can reach it. Before a step deletes its
 * backup, and so once it has its bindings: ends the hold.
 */
enum lq_status lq_hold_exchange(const struct lq_stage *stage) LQ_CHECK;

#endif
