/* The checks that every command makes on a dead-letter queue. */
#ifndef LQ_DLQ_QUEUE_H
#define LQ_DLQ_QUEUE_H

#include "messages/transfer/queue.h"

/*
 * Describes a dead-letter queue that has no entry: the entry's names are empty,
 * and the default exchange leads to the queue. An unknown `type` (NULL) counts
 * as quorum, where reading may cost a delivery. NULL: out of memory.
 */
const struct lq_logical *lq_dlq_describe(const char *name, const char *type,
                                         struct lq_arena *arena);

/* False for a result of lq_dlq_describe(). */
static inline bool lq_dlq_has_entry(const struct lq_logical *logical)
{
    return logical->entry->name[0] != '\0';
}

/* Whether lilyq can address a queue of that name: 1 to 255 bytes of UTF-8. */
bool lq_is_queue_name(struct lq_bytes name);

/* The same for a name that the user gives: LQ_INVALID with an error. */
enum lq_status lq_queue_name_check(const char *name,
                                   struct lq_diags *diags) LQ_CHECK;

/*
 * Learns about an entry's dead-letter queue. Refuses if it is missing, or if
 * reading it risks messages, with an error for each risk that is not accepted.
 */
enum lq_status lq_dlq_open(struct lq_session *session,
                           const struct lq_logical *logical,
                           struct lq_queue_info *out) LQ_CHECK;

/*
 * Says what sets a queue's delivery limit, or how to lift it. For the default,
 * it adds a command to the session's remedy.
 */
const char *lq_dlq_explain_limit(struct lq_session *session,
                                 const struct lq_queue_info *queue);

/* Whether a queue exists; false, too, for a user without permission on it. */
enum lq_status lq_queue_find(struct lq_session *session, const char *name,
                             bool *found) LQ_CHECK;

/* Warns if a migration has left a temporary queue of the entry. */
enum lq_status
lq_dlq_check_migration(struct lq_session *session,
                       const struct lq_logical *logical) LQ_CHECK;

#endif
