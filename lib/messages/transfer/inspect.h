/* Finds out before a move whether messages can be published again, whole. */
#ifndef LQ_TRANSFER_INSPECT_H
#define LQ_TRANSFER_INSPECT_H

#include "core/policy/settings.h"
#include "core/routing/graph.h"
#include "messages/transfer/session.h"

/* What a copy made over AMQP 0-9-1 lacks; to follow a colon. */
#define LQ_AMQP10_LOSS                                                         \
    "a copy lacks the fields that AMQP 0-9-1 cannot carry, such as subject "   \
    "and group-sequence"

/* Messages with at most this TTL, a bucket's longest, may expire in a run. */
#define LQ_EXPIRY_HORIZON_MILLIS 900000

/* An empty table of headers, which a message without one gets by a requeue. */
#define LQ_EMPTY_TABLE_BYTES 4

/* An inspection stops listing routing keys at this number. */
#define LQ_MOST_KEYS 100

/* A summary of messages. Zeroed at first. */
struct lq_inspection {
    uint64_t messages;
    struct lq_array keys; /* const char *: their routing keys, each once */
    uint64_t body_bytes;
    uint64_t property_bytes;
    uint64_t largest_body;
    uint64_t largest_message; /* its body and its properties */
    uint64_t empty_tables;    /* messages that may have grown by a requeue */
    uint64_t oversized;       /* messages whose headers exceed frame_max */
    uint64_t expiring; /* messages whose expiration is within the horizon */
    uint64_t with_ttl; /* messages with any expiration */
    uint64_t amqp10;   /* messages with signs of an AMQP 1.0 publisher */
    uint64_t timed;    /* messages with any lq_delivery_time() */
    uint64_t delayed;  /* of `timed`, those that were not yet due */
    int64_t due_at;    /* the latest of these times; 0: none */
    bool is_whole;     /* lq_inspect_queue() has seen each ready message */
};

/*
 * Whether a message has a sign of an AMQP 1.0 publisher. A body of binary data
 * without annotations leaves none.
 */
bool lq_is_amqp10(const struct lq_message *message);

/* Adds a message as it would be published. */
void lq_inspect_message(const struct lq_session *session,
                        const struct lq_message *message,
                        struct lq_inspection *inspection);

/* Reading more would strain the broker. */
#define LQ_MOST_INSPECTED 100000
#define LQ_MOST_INSPECTED_BYTES (UINT64_C(256) << 20)

/*
 * Whether reading leaves a queue as it is. A kill during the read counts as a
 * delivery, which may be a message's last; `may_spend` accepts that.
 */
bool lq_may_inspect(const struct lq_live_queue *queue,
                    const struct lq_queue_facts *facts, bool may_spend);

/*
 * Reads and requeues the ready messages of a queue. A missing queue has none,
 * and with `optional`, so has a queue that the user may not read. The client
 * counts them as redelivered if an application may consume the queue.
 */
enum lq_status lq_inspect_queue(struct lq_session *session,
                                const struct lq_queue_node *node, bool optional,
                                struct lq_inspection *out) LQ_CHECK;

/* Publishes a message that enters no queue; `out` has the broker's refusal. */
enum lq_status lq_probe_permission(struct lq_session *session,
                                   const char *exchange, const char *key,
                                   struct lq_publisher_event *out) LQ_CHECK;

/*
 * Asks whether the broker accepts a body of `size` bytes, by publishing one
 * that reaches no queue. `*limit` is max_message_size if not, else UINT64_MAX.
 */
enum lq_status lq_probe_message_size(struct lq_session *session, uint64_t size,
                                     uint64_t *limit) LQ_CHECK;

/* Refuses if the user may not publish to an exchange that is yet to be made. */
enum lq_status lq_probe_write(struct lq_session *session,
                              const char *exchange) LQ_CHECK;

/*
 * Refuses if the broker would not accept one of the messages from `source`, a
 * queue or file. Warns of AMQP 1.0 fields that a move drops.
 */
enum lq_status
lq_inspection_check(struct lq_session *session, const char *source,
                    const struct lq_inspection *inspection) LQ_CHECK;

/* The same with warnings only, for messages that may be published later. */
enum lq_status
lq_inspection_warn(struct lq_session *session, const char *source,
                   const struct lq_inspection *inspection) LQ_CHECK;

#endif
