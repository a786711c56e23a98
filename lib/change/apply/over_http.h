/*
 * Declares through the management API's import of definitions, which needs an
 * administrator, but neither AMQP nor a permission in the virtual host.
 */
#ifndef LQ_APPLY_OVER_HTTP_H
#define LQ_APPLY_OVER_HTTP_H

#include "broker/client.h"

/* Writes the objects of a topology as the definitions of a virtual host. */
typedef enum lq_status lq_definitions_fn(const struct lq_topology *topology,
                                         const char *vhost,
                                         const struct lilyq_sink *sink);

struct lq_http_broker {
    struct lq_broker broker; /* first; its `run` is lq_http_broker_run() */
    const struct lq_client *client;
    lq_definitions_fn *render;
};

/*
 * Takes only the batches that lq_job_declare() sends, whose requests are of one
 * kind. A request is done once the API lists its object. An import that fails
 * does not say what it has declared.
 */
enum lq_status lq_http_broker_run(struct lq_broker *broker,
                                  const struct lq_batch *batch) LQ_CHECK;

#endif
