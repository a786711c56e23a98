/* The settings of a queue that matter to whoever consumes from it. */
#ifndef LQ_TRANSFER_QUEUE_H
#define LQ_TRANSFER_QUEUE_H

#include "core/policy/settings.h"
#include "messages/transfer/cost.h"
#include "messages/transfer/depth.h"

struct lq_queue_info {
    const char *name;
    struct lq_queue_stats stats; /* if it does not exist, the rest is unset */
    enum lq_live_flag auto_delete;
    bool single_active;               /* has x-single-active-consumer */
    const char *dead_letter_exchange; /* NULL: none is known */
    const char *dead_letter_key;      /* the same */
    struct lq_queue_limits limits;
    struct lq_setting delivery_limit; /* tells what sets that limit */
    enum lq_live_flag has_policy;
    enum lq_live_flag has_operator_policy;
    struct lq_requeue_rules rules;
    struct lq_requeue_cost cost;
    uint64_t consumer_timeout_millis; /* the broker's default if not known */
};

/*
 * Learns about a queue from the session's survey, or else over AMQP. `assumed`
 * is its type for a user who cannot find out. Refuses a stream.
 */
enum lq_status lq_queue_info_read(struct lq_session *session, const char *name,
                                  enum lq_queue_type assumed,
                                  struct lq_queue_info *out) LQ_CHECK;

/* How long messages may stay unacknowledged: short of the consumer timeout. */
uint64_t lq_queue_hold_millis(const struct lq_queue_info *queue);

#endif
