/* Plays publisher and consumer, and watches what becomes of each message. */
#ifndef LQ_REHEARSE_PLAY_H
#define LQ_REHEARSE_PLAY_H

#include "broker/broker.h"
#include "broker/connection.h"
#include "change/rehearse/rehearse.h"

/*
 * Sends a message down every bucket of the declared scenery, no more at a time
 * than the broker takes without being late, then fills every queue, and notes
 * in the proofs what is not as it should be. LQ_OK, whatever that is;
 * LQ_REFUSED (a stop, or the broker closed a channel); LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_play(const struct lq_rehearsal *rehearsal,
                       const struct lq_connection *connection,
                       struct lq_diags *diags) LQ_CHECK;

/* Sends a request about each queue on a new connection; `out` has the answers.
 */
enum lq_status lq_request_each(const struct lq_connection *connection,
                               enum lq_request_kind kind,
                               const struct lq_queue *queues, size_t count,
                               struct lq_diags *diags,
                               struct lq_answer **out) LQ_CHECK;

#endif
