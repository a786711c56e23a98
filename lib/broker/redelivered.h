/*
 * Counts the messages that a run has requeued. The broker marks them as
 * redelivered, which many consumers take for a failed attempt.
 */
#ifndef LQ_BROKER_REDELIVERED_H
#define LQ_BROKER_REDELIVERED_H

#include "broker/client.h"

/*
 * Notes that messages were `taken` from the head of a queue in the client's
 * vhost, where those marked earlier are, and that some were `requeued`.
 */
void lq_redelivered_note(const struct lq_client *client, const char *queue,
                         uint64_t taken, uint64_t requeued);

/* Warns of each queue that is left with such messages. NULL is allowed. */
void lq_redelivered_warn(const struct lq_client *client);

#endif
