/*
 * The publish-confirm-acknowledge loop. A message is recorded, published,
 * confirmed, recorded again, and only then acknowledged at its source.
 */
#ifndef LQ_TRANSFER_MOVER_H
#define LQ_TRANSFER_MOVER_H

#include "broker/amqp/publisher.h"
#include "core/base/diag.h"
#include "messages/transfer/meter.h"

enum lq_outcome {
    LQ_OUTCOME_NONE,    /* not prepared; never passed to a callback */
    LQ_OUTCOME_PENDING, /* about to be published */
    LQ_OUTCOME_CONFIRMED,
    LQ_OUTCOME_RETURNED,
    LQ_OUTCOME_NACKED,
    LQ_OUTCOME_DOUBTFUL,   /* published, and neither confirmed nor refused */
    LQ_OUTCOME_UNPUBLISHED /* was pending, and has reached no queue */
};

/* Messages are numbered from 0. Only `prepare` is required. */
struct lq_mover_callbacks {
    /* Builds a message. `scratch` lives until it has been published. */
    enum lq_status (*prepare)(void *data, size_t index,
                              struct lq_arena *scratch, struct lq_message *out);
    /* Called before messages are published, and before they are acknowledged.
     */
    enum lq_status (*record)(void *data, enum lq_outcome outcome, size_t first,
                             size_t count);
    /* Makes the records durable. With it, outcomes are recorded in batches. */
    enum lq_status (*sync)(void *data);
    /* Acknowledges confirmed messages. LQ_REFUSED: the channel is closed. */
    enum lq_status (*ack)(void *data, size_t first, size_t count);
    /*
     * Called in every step to serve the caller's connections. Adds messages of
     * this run that were dead-lettered again to `*bounces`. Returns as `ack`.
     */
    enum lq_status (*poll)(void *data, size_t *bounces);
    /*
     * Whether a message may be prepared now; if not, a later step asks again.
     * `is_confirmed`: every message that was prepared has its outcome.
     */
    bool (*admit)(void *data, size_t index, bool is_confirmed);
};

struct lq_mover_counts {
    size_t published;
    size_t confirmed;
    size_t acked;
    size_t returned;
    size_t nacked; /* and not accepted later */
    size_t doubtful;
    size_t bounces;
};

struct lq_mover {
    /* Set by the caller. */
    struct lq_publisher *publisher; /* on which nothing else is published */
    const struct lq_mover_callbacks *callbacks;
    void *data; /* for the callbacks */
    const struct lilyq_hooks *hooks;
    struct lq_arena *arena;
    size_t count; /* messages; may be raised until lq_mover_finish() */
    struct lq_pace pace;
    bool keep_going;             /* a nack or a return does not stop the run */
    uint64_t extra_grace_millis; /* for outstanding confirms after a stop */
    /* Results, valid whatever the status. */
    enum lilyq_dlq_stop stop; /* why it ended early */
    const char *reason;       /* the broker's, printable; or NULL */
    int close_code;           /* reply code of a close that is `stop`; or 0 */
    const char *alarm;        /* that blocks publishing now; or NULL */
    struct lq_mover_counts counts;
    struct lq_mover_state *state; /* private */
};

/*
 * Moves all messages. LQ_OK; LQ_REFUSED when `stop` says why not; LQ_LOST;
 * LQ_NOMEM; or what a callback failed with.
 */
enum lq_status lq_mover_run(struct lq_mover *mover) LQ_CHECK;

/* The same in steps, for a caller whose messages arrive over time. */
enum lq_status lq_mover_start(struct lq_mover *mover) LQ_CHECK;

/* Publishes what it can, and waits for confirms until `until` at most. */
enum lq_status lq_mover_step(struct lq_mover *mover, uint64_t until) LQ_CHECK;

/* Publishes no more. Further steps collect the outstanding confirms. */
void lq_mover_stop(struct lq_mover *mover, enum lilyq_dlq_stop why,
                   const char *reason);

/* Whether a step has nothing to do, unless `count` is raised. */
bool lq_mover_is_idle(const struct lq_mover *mover);

/*
 * Settles what is open; must follow lq_mover_start(). Takes the status of the
 * last call and returns that of the run.
 */
enum lq_status lq_mover_finish(struct lq_mover *mover,
                               enum lq_status status) LQ_CHECK;

#endif
