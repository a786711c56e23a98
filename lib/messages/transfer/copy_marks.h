/*
 * What a copy of transfer/rescue.h carries so that it stands for its original.
 *
 * Publishing gives a message a new exchange, routing key and TTL. A copy keeps
 * its key by a fanout exchange of its own, whose name ends in that of the
 * original's. The header x-lilyq-copy has the route of one that could not take
 * such an exchange, and the time at which the original would have expired.
 */
#ifndef LQ_TRANSFER_COPY_MARKS_H
#define LQ_TRANSFER_COPY_MARKS_H

#include "core/base/arena.h"
#include "core/model/message.h"

/* Times are milliseconds since 1970. */
struct lq_copy_marks {
    const char *queue;
    const struct lq_message *original; /* whose route is lost; else NULL */
    int64_t expires_at;                /* 0: never */
    int64_t now;
};

/*
 * The exchange for copies, in `queue`, of messages that came from `exchange`.
 * "" if the name would be too long, or out of memory.
 */
const char *lq_copy_exchange(const char *queue, struct lq_bytes exchange,
                             struct lq_arena *arena);

/* The reverse; any other name is returned as it is. */
struct lq_bytes lq_copy_exchange_source(struct lq_bytes exchange);

/* The message's own TTL or the queue's, whichever is less; UINT64_MAX: none. */
uint64_t lq_message_ttl(const struct lq_message *message, uint64_t of_queue);

/*
 * When a copy must expire; 0: never. `known` is when its original would, or 0.
 * If that is unknown or implausible, the TTL starts anew: no copy expires
 * early.
 */
int64_t lq_copy_deadline(uint64_t ttl_millis, int64_t known, int64_t now);

/* The most bytes that lq_copy_mark() adds, for the route of `message` too. */
size_t lq_copy_mark_bytes(const char *queue, const struct lq_message *message);

/*
 * Rewrites the properties of an unmarked message in `arena`, which the caller
 * checks. Changes nothing if there is nothing to record, or they are malformed.
 */
void lq_copy_mark(const struct lq_copy_marks *marks, struct lq_message *copy,
                  struct lq_arena *arena);

/*
 * Makes a message of `queue` look as its original did, likewise. Returns the
 * `expires_at` of its marks, or 0.
 */
int64_t lq_copy_unmark(const char *queue, struct lq_message *message,
                       struct lq_arena *arena);

#endif
