/* What must change in a delivered message before it is published again. */
#ifndef LQ_TRANSFER_REPUBLISH_H
#define LQ_TRANSFER_REPUBLISH_H

#include "core/base/arena.h"
#include "core/model/message.h"

/* Where a CC header is kept, so that the broker does not route by it. */
#define LQ_SAVED_CC "x-lilyq-cc"

struct lq_republish {
    const char *user;     /* who publishes; NULL: unknown */
    bool drop_expiration; /* for a dead-letter queue, which would lose it */
    bool keep_cc; /* only if the exchange leads to the target queue alone */
};

/*
 * Rewrites the properties in `arena`. Removes another user's user-id, which the
 * broker would refuse, the delivery counts and BCC, and renames CC. False, with
 * the message unchanged, if the properties are malformed.
 */
bool lq_republish(const struct lq_republish *how, struct lq_message *message,
                  struct lq_arena *arena);

/* Copies the bytes of a message into `arena`, which the caller then checks. */
void lq_message_copy(struct lq_message *message, struct lq_arena *arena);

#endif
