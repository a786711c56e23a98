/* How many messages the risks of new policies come to. Does no I/O. */

#ifndef LQ_APPLY_POLICY_LOSS_H
#define LQ_APPLY_POLICY_LOSS_H

#include "apply/policy_risk.h"

/* What a queue holds. Without `counted`, the numbers are lower bounds. */
struct lq_queue_contents {
    bool counted;
    uint64_t messages; /* in every state */
    uint64_t held;     /* those that are dead letters and wait for a target */
    bool sized;        /* `bytes` is known */
    uint64_t bytes;
};

/* The most messages that are lost. */
struct lq_loss {
    bool known; /* false: a queue could not be counted, and it may be more */
    uint64_t messages;
};

/* The loss of one queue, by its worst risk. */
struct lq_queue_loss {
    const struct lq_policy_risk *risk;
    struct lq_loss loss;
};

/* The messages of a part; `contents` has struct lq_queue_contents by queue. */
struct lq_loss lq_part_messages(const struct lq_risk_part *part,
                                const struct lq_map *contents);

/*
 * Lists as struct lq_queue_loss each queue that would lose messages, or may,
 * and returns their sum, in which no message counts twice. Over a limit in
 * bytes, all messages at risk count. A lack of memory is noted in `arena`.
 */
struct lq_loss lq_policy_losses(const struct lq_array *risks,
                                const struct lq_map *contents,
                                struct lq_arena *arena, struct lq_array *out);

#endif
