/*
 * Declares through the management API's import of definitions, which needs an
 * administrator, but neither AMQP nor a permission in the virtual host.
 */
#ifndef LQ_API_IMPORTER_H
#define LQ_API_IMPORTER_H

#include "broker/broker.h"
#include "broker/http/management.h"

struct lq_importer {
    struct lq_broker broker; /* first; it takes only what lq_apply() sends */
    struct lq_management *management;
    const char *vhost;
};

/* The API stays the caller's, and reports to its own diags. */
struct lq_importer lq_importer_of(struct lq_management *management,
                                  const char *vhost);

#endif
