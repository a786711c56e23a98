/*
 * Gives dead letters back: to the main queue that they come from, or to their
 * dead-letter queue.
 */
#ifndef LQ_DLQ_REPLAY_H
#define LQ_DLQ_REPLAY_H

#include "messages/dlq/job.h"

/*
 * Publishes the messages of the job's tasks, and sets the counts and `stop` of
 * its report. As lq_mover_run().
 */
enum lq_status lq_replay_run(struct lq_dlq_job *job) LQ_CHECK;

/*
 * Builds what is published for chosen message `held`; for a discard, what a
 * restore would publish. False: malformed.
 */
bool lq_replay_build(const struct lq_dlq_job *job, size_t held,
                     const struct lq_message *message, struct lq_arena *arena,
                     struct lq_message *out);

#endif
