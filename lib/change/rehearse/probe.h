/* Messages that a rehearsal sends down a topology, as a consumer would. */
#ifndef LQ_REHEARSE_PROBE_H
#define LQ_REHEARSE_PROBE_H

#include "core/base/arena.h"
#include "core/model/message.h"
#include "core/model/topology.h"
#include "messages/format/letter.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LQ_EVENT_ID_TEXT 37 /* bytes of an event id, with its NUL */

/* What a message of a rehearsal is for, as its header says it. */
enum lq_probe_kind {
    LQ_PROBE = 'p', /* it goes through the topology */
    LQ_FILLER = 'f' /* it takes up room in a queue */
};

/* Where a message is published to. */
struct lq_target {
    const char *exchange;
    const char *routing_key;
};

/*
 * Makes the event id with that number. The framework puts it into that bucket
 * at that attempt; a bucket of NULL is any.
 */
void lq_probe_event_id(const struct lq_logical *logical,
                       const struct lq_bucket *bucket, uint32_t attempt,
                       size_t number, char out[LQ_EVENT_ID_TEXT]);

/* What a message of a rehearsal says about itself. */
struct lq_probe {
    enum lq_probe_kind kind;
    size_t proof; /* its index */
    const char *event_id;
    uint32_t retries; /* that it has behind it */
};

/* A message as a publisher makes it. Out of memory, it has no properties. */
struct lq_message lq_probe_message(const struct lq_probe *probe,
                                   const struct lq_target *to,
                                   struct lq_arena *arena);

/* Reads who a message is, but for its event id; false for any other message. */
bool lq_probe_read(const struct lq_letter *letter, struct lq_probe *out);

/*
 * What a consumer publishes instead of a message that it failed to handle: the
 * same with the headers of the failure. `retries` are those behind it
 * afterwards: one more than before, or the same for a dead letter.
 */
struct lq_message lq_probe_hand_off(const struct lq_letter *letter,
                                    uint32_t retries, const char *code,
                                    const struct lq_target *to,
                                    struct lq_arena *arena);

#endif
