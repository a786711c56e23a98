/* What a change of a queue's settings puts at risk. Does no I/O. */
#ifndef LQ_POLICY_RISK_H
#define LQ_POLICY_RISK_H

#include "core/policy/settings.h"

/*
 * A TTL or expiry from this length on leaves time to act: it outlasts a
 * migration or a deployment.
 */
#define LQ_HARMLESS_MILLIS 3600000

/* A set of bits. */
enum lq_risk {
    /* Later arrivals expire sooner. Waiting messages keep their expiry. */
    LQ_RISK_TTL = 1 << 0,
    /* The queue is deleted sooner once it is idle, with its messages. */
    LQ_RISK_EXPIRES = 1 << 1,
    /* The oldest messages are dropped at once, down to the new limit. */
    LQ_RISK_DROPS_OVER_LENGTH = 1 << 2,
    LQ_RISK_DROPS_OVER_BYTES = 1 << 3,
    /* Waiting messages stay, but dead letters over the new limit are lost
       unless their source holds them. */
    LQ_RISK_REJECTS_OVER_LENGTH = 1 << 4,
    LQ_RISK_REJECTS_OVER_BYTES = 1 << 5,
    /* A full queue no longer rejects publishes. */
    LQ_RISK_OVERFLOW = 1 << 6,
    /* A waiting message may be dead-lettered at its next requeue. */
    LQ_RISK_DELIVERIES = 1 << 7,
    /* The dead letters that the queue holds are discarded at once. */
    LQ_RISK_HELD = 1 << 8,
    /* A stream deletes its old segments sooner. */
    LQ_RISK_STREAM_AGE = 1 << 9,
    LQ_RISK_STREAM_BYTES = 1 << 10
};

/* Returns the enum lq_risk of going from some settings to others. */
unsigned lq_risks_between(const struct lq_queue_limits *before,
                          const struct lq_queue_limits *after);

/* The same for the settings that are in force by two sets of facts. */
unsigned lq_risks_of(const struct lq_queue_facts *before,
                     const struct lq_queue_facts *after);

/* The policy key by which the dead-letter route of a queue changes, or NULL. */
const char *lq_rerouted_by(const struct lq_queue_facts *before,
                           const struct lq_queue_facts *after);

/* Whether a queue can reach a length limit, in messages or in bytes. */
static inline bool lq_is_bounded(const struct lq_queue_limits *queue)
{
    return queue->messages < LQ_UNREACHABLE_BOUND ||
           queue->bytes < LQ_UNREACHABLE_BOUND;
}

/*
 * Whether a full queue loses messages when a dead letter arrives. A quorum
 * queue that rejects publishes takes dead letters beyond its limit.
 */
bool lq_loses_when_full(const struct lq_queue_limits *queue,
                        bool source_at_least_once);

#endif
