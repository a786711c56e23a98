/* Whether moved messages may be AMQP 1.0's, which lose fields over 0-9-1. */
#ifndef LQ_STEPS_AMQP10_H
#define LQ_STEPS_AMQP10_H

#include "change/steps/step.h"
#include "messages/transfer/session.h"

/* Sets `*found` if the API shows an AMQP 1.0 client in the virtual host. */
enum lq_status lq_amqp10_find_client(struct lq_session *session,
                                     bool *found) LQ_CHECK;

/*
 * Sets `amqp10` of every move if the management API shows an AMQP 1.0 client in
 * the virtual host: not all of its messages have a sign of their protocol.
 */
enum lq_status lq_amqp10_mark_moves(struct lq_session *session,
                                    const struct lq_steps *steps) LQ_CHECK;

#endif
