/* The checks that every command makes on a dead-letter queue. */
#ifndef LQ_DLQ_QUEUE_H
#define LQ_DLQ_QUEUE_H

#include "transfer/queue.h"

/*
 * Learns about an entry's dead-letter queue. Refuses if it is missing, or if
 * reading it has a cost that the session does not accept.
 */
enum lq_status lq_dlq_open(struct lq_session *session,
                           const struct lq_logical *logical,
                           struct lq_queue_info *out) LQ_CHECK;

/* Warns if a migration has left a temporary queue of the entry. */
enum lq_status
lq_dlq_check_migration(struct lq_session *session,
                       const struct lq_logical *logical) LQ_CHECK;

#endif
