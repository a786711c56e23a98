/* Checks that a management API is the broker's before its answers are used. */
#ifndef LQ_BROKER_CHECK_H
#define LQ_BROKER_CHECK_H

#include "broker/client.h"

/* How long a firewall may delay a run that does not need AMQP. */
#define LQ_OPTIONAL_CONNECT_MILLIS 3000

/*
 * Does the check that the route asks for, over AMQP connections of its own,
 * unless the client has passed it. The client must have the API. LQ_OK, perhaps
 * with a warning; LQ_NOMEM; or, with an error, LQ_REFUSED or LQ_LOST.
 */
enum lq_status lq_check_broker(struct lq_client *client) LQ_CHECK;

#endif
