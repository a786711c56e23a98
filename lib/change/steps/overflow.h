/*
 * Once publishers are released, messages by name go straight to a queue whose
 * consumers may still be away. Its length limit or TTL can then drop them.
 */
#ifndef LQ_STEPS_OVERFLOW_H
#define LQ_STEPS_OVERFLOW_H

#include "change/steps/stage.h"

/* Whether a pause of the consumers is enough to reach a limit or the TTL. */
bool lq_is_tightly_bounded(const struct lq_queue_limits *limits);

/*
 * Takes a count of a queue that has `limits`, and warns once if it may have
 * dropped messages. Returns whether it has no consumer, and is half way to
 * dropping any. False unless the run holds publishers.
 */
bool lq_watch_overflow(const struct lq_execution *execution, const char *queue,
                       const struct lq_queue_limits *limits,
                       struct lq_queue_stats count);

#endif
