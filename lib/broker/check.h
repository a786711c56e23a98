/* Checks that a management API is the broker's before its answers are used. */
#ifndef LQ_BROKER_CHECK_H
#define LQ_BROKER_CHECK_H

#include "broker/client.h"

/*
 * Does the check that the route asks for, over AMQP connections of its own,
 * unless the client has passed it. The client must have the API. LQ_OK, perhaps
 * with a warning; LQ_NOMEM; or, with an error, LQ_REFUSED or LQ_LOST.
 */
enum lq_status lq_check_broker(struct lq_client *client) LQ_CHECK;

#endif
