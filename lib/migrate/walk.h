/* Takes the steps, one after the other, and stops before anything is lost. */
#ifndef LQ_MIGRATE_WALK_H
#define LQ_MIGRATE_WALK_H

#include "migrate/level.h"
#include "migrate/seen.h"
#include "migrate/step.h"
#include "transfer/depth.h"

struct lq_walk {
    /* the caller sets these; the rest is zeroed at first */
    struct lq_session *session; /* open, and it has surveyed */
    const struct lq_steps *steps;
    uint64_t wait_millis; /* how long buckets may take to drain; 0: their delay
                             and five minutes more */
    /* set by lq_walk() */
    size_t done;        /* steps, from the first on */
    uint64_t moved;     /* messages */
    uint64_t doubled;   /* those of them that may be in their queue twice */
    uint64_t abandoned; /* those that may be in two queues, since a move ended
                           early */
    struct lq_gauge gauge;
    struct lq_seen seen;
    const char *source; /* the queue that `seen` is about, or NULL */
    uint64_t held;      /* by the queue that was bound last, right before */
    uint64_t both;      /* messages that reached two queues at most, and that
                           no move has accounted for */
};

/*
 * LQ_OK when all steps are done. Otherwise those that are left are derived and
 * taken by the next run: LQ_REFUSED, with an error that says what is in the
 * way, or without one when the hooks say stop; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_walk(struct lq_walk *walk) LQ_CHECK;

#endif
