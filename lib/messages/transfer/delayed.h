/*
 * Delayed messages: those that a quorum queue holds until a time, by delayed
 * retry or for their header x-opt-delivery-time. No client can get them before,
 * so they cannot be moved, and AMQP does not count them.
 *
 * The totals count them as `held` (see depth.h), together with at-least-once
 * dead letters. Only the statistics tell the two apart, and give the time.
 */
#ifndef LQ_TRANSFER_DELAYED_H
#define LQ_TRANSFER_DELAYED_H

#include "core/policy/settings.h"
#include "messages/transfer/depth.h"

/* The header's time as lq_unix_millis(); 0 if the broker would ignore it. */
int64_t lq_delivery_time(const struct lq_message *message);

/* What the statistics say about the held messages of a queue. */
struct lq_held_stats {
    uint64_t dead_letters;
    uint64_t delayed;
    uint64_t due_in_millis; /* of the last delayed message */
};

/* A queue that a run needs empty, and how long the run may wait for that. */
struct lq_delayed_query {
    const struct lq_depth *depth;
    const struct lq_queue_limits *limits;
    uint64_t drain_millis; /* '--drain-timeout', or 0 */
    bool is_lenient; /* a refusal would cause a rollback, or is not wanted */
};

enum lq_delayed_verdict {
    LQ_DELAYED_OPEN,     /* read the depth again */
    LQ_DELAYED_PASS,     /* the run can wait for all that the queue holds */
    LQ_DELAYED_TOO_LATE, /* the last message is due after the run gives up */
    LQ_DELAYED_UNKNOWN   /* no statistics say when the messages are due */
};

/* Whether the run can wait for a queue's held messages. Pure. */
enum lq_delayed_verdict lq_delayed_judge(const struct lq_delayed_query *query,
                                         const struct lq_held_stats *stats,
                                         struct lq_version broker);

struct lq_delayed_result {
    enum lq_delayed_verdict verdict;
    uint64_t messages; /* the delayed among the held, as far as is known */
    uint64_t due_in_millis;
};

/* Judges a depth that was just read. Asks the API only if messages are held. */
enum lq_status lq_delayed_read(struct lq_session *session,
                               const struct lq_delayed_query *query,
                               struct lq_delayed_result *out) LQ_CHECK;

/* Refuses if the verdict is LQ_DELAYED_TOO_LATE or LQ_DELAYED_UNKNOWN. */
enum lq_status lq_delayed_refuse(struct lq_session *session, const char *queue,
                                 const struct lq_delayed_result *result);

/*
 * Refuses to move `count` ready messages of `queue` to a temporary quorum
 * queue with these limits, if that would hold them for too long. The last has
 * the lq_delivery_time() `due_at`.
 */
enum lq_status lq_delayed_check_move(struct lq_session *session,
                                     const char *queue, struct lq_count count,
                                     int64_t due_at,
                                     const struct lq_queue_limits *limits,
                                     uint64_t drain_millis);

#endif
