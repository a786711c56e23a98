/*
 * rabbitmq-c's header, which moved in 0.12. Outside broker/amqp, include this
 * file only for the reply codes, such as AMQP_ACCESS_REFUSED.
 */
#ifndef LQ_BROKER_AMQP_LIBRARY_H
#define LQ_BROKER_AMQP_LIBRARY_H

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#else
#include <amqp.h>
#endif

#endif
