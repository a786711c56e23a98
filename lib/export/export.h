/* The command export. */
#ifndef LQ_EXPORT_EXPORT_H
#define LQ_EXPORT_EXPORT_H

#include "broker/client.h"

/*
 * Writes what a broker holds as a definitions file: the client's virtual host,
 * or with `whole` every virtual host and the records. The client must have the
 * management API. Returns as lq_live_fetch(), or LQ_IO if the sink refuses.
 */
enum lq_status lq_export(struct lq_client *client, bool whole,
                         const struct lilyq_sink *sink) LQ_CHECK;

#endif
