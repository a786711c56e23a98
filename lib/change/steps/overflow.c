#include "change/steps/overflow.h"

#include "change/steps/private_copy.h"
#include "core/base/clock.h"

/* Assumed: 1000 messages a second, during a trial of the default length. */
#define PAUSE_MESSAGES 30000
#define PAUSE_TTL_MILLIS 60000 /* such a trial, and the way back */

bool lq_is_tightly_bounded(const struct lq_queue_limits *limits)
{
    return lq_usual_capacity(limits) < PAUSE_MESSAGES ||
           limits->ttl_millis < PAUSE_TTL_MILLIS;
}

/* What a queue may have reached after `millis` without consumers; or NULL. */
static const char *limit_reached(const struct lq_queue_limits *limits,
                                 uint64_t ready, uint64_t millis)
{
    /* consumers take some messages between a drop and the count */
    if (ready > 0 && ready >= limits->messages - limits->messages / 10) {
        return "was full";
    }
    /* no count shows the size of the messages */
    if (ready > 0 && limits->bytes / LQ_USUAL_MESSAGE_BYTES <
                         (millis > 0 ? lq_max(PAUSE_MESSAGES, ready) : ready)) {
        return "may have reached its max-length-bytes";
    }
    return millis > limits->ttl_millis ? "was without consumers for its TTL"
                                       : NULL;
}

bool lq_watch_overflow(const struct lq_execution *execution, const char *queue,
                       const struct lq_queue_limits *limits,
                       struct lq_queue_stats count)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, queue);
    const uint64_t now = lq_now_millis();

    if (!execution->hold.command || !run) {
        return false;
    }
    if (count.consumers > 0 || execution->hold.state == LQ_HOLD_ON) {
        run->unconsumed_since = 0;
    } else if (run->unconsumed_since == 0) {
        run->unconsumed_since = now;
    }
    const uint64_t millis =
        run->unconsumed_since != 0 ? now - run->unconsumed_since : 0;
    const char *const reached = limit_reached(limits, count.ready, millis);

    if (reached && !run->warned_of_overflow) {
        run->warned_of_overflow = true;
        lq_warning(execution->session->diags, NULL,
                   "queue '%s' %s after its publishers were released: messages "
                   "may have been dropped, dead-lettered or rejected",
                   queue, reached);
    }
    /* messages by name may have pushed out those that lilyq has moved */
    if (reached && run->got.messages > 0 && limits->drops_head) {
        (void)lq_queue_copy_save(execution->session, queue);
    }
    /* a guess at the size of messages must not fail a trial */
    return millis > 0 && count.ready > 0 &&
           ((limits->drops_head && count.ready > limits->messages / 2) ||
            millis > limits->ttl_millis / 2);
}
