/*
 * Gives dead letters back: to the main queue that they come from, or to their
 * dead-letter queue.
 */
#ifndef LQ_DLQ_REPLAY_H
#define LQ_DLQ_REPLAY_H

#include "dlq/targets.h"
#include "dlq/task.h"
#include "letter/replay.h"
#include "transfer/mover.h"

struct lq_replay {
    struct lq_session *session;
    const struct lq_tasks *tasks;
    const struct lq_replay_how *how;
    const struct lq_logical *restores; /* instead, letters that are in a file go
                                          back to its dead-letter queue as they
                                          were; or NULL */
    const struct lq_targets
        *targets; /* the routes, unless the entry gives them */
    bool resumes; /* earlier runs had the same id, and may have left bounces */
    struct lq_mover move; /* the caller sets its pace; the rest is the result */
    size_t bounces;       /* zeroed at first */
    uint64_t earlier;     /* messages ahead of those that can come back now */
    struct lq_browse watcher; /* sees what comes back; zeroed at first */
};

/* Gives back the letters of the tasks. As lq_mover_run(). */
enum lq_status lq_replay_run(struct lq_replay *replay) LQ_CHECK;

/* Builds what is published for chosen message `held`; false: malformed. */
bool lq_replay_build(const struct lq_replay *replay, size_t held,
                     const struct lq_message *message, struct lq_arena *arena,
                     struct lq_message *out);

#endif
