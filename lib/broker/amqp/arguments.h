/* Converts arguments to the field tables of rabbitmq-c. */

#ifndef LQ_BROKER_AMQP_ARGUMENTS_H
#define LQ_BROKER_AMQP_ARGUMENTS_H

#include "broker/amqp/link.h"
#include "core/model/topology.h"

/*
 * Builds a table in the link's scratch space, valid until the next call.
 * `barrier` is added in place of any argument with its key, unless it is NULL.
 * False when out of memory.
 */
bool lq_amqp_arguments(struct lq_link *link,
                       const struct lq_argument *arguments, size_t count,
                       const struct lq_argument *barrier, amqp_table_t *out);

#endif
