/* Reasons not to replay, found before anything is published. */
#ifndef LQ_DLQ_PREFLIGHT_H
#define LQ_DLQ_PREFLIGHT_H

#include "letter/admission.h"
#include "transfer/queue.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What is to be replayed, and which risks are accepted. */
struct lq_replay_load {
    const struct lq_entry *entry;      /* NULL: see dlq/target_check.h */
    const struct lq_queue_info *queue; /* the dead-letter queue */
    size_t letters;
    uint64_t bytes;           /* of their bodies */
    size_t refused;           /* letters that a consumer would refuse again */
    enum lq_admission reason; /* why the first of them */
    size_t worn;              /* letters that were replayed too often */
    size_t named;             /* letters that get the same event id */
    uint64_t max_replays;     /* how often is not */
    bool paced;               /* somebody said how fast */
    uint64_t millis;          /* how long it takes at that pace */
    bool allow_fan_out;
    bool allow_no_consumer;
    bool wait_for_room;
    bool through_buckets; /* retried messages go to their retry buckets */
};

/*
 * Finds every reason not to replay: each is an error in the session's diags. A
 * management API shows all; AMQP shows no bindings, which a warning says.
 * LQ_OK; LQ_REFUSED, with the session's `refused` above 0; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_replay_preflight(struct lq_session *session,
                                   const struct lq_replay_load *load) LQ_CHECK;

/* Refuses a restore that would miss its queue, and warns of other receivers. */
void lq_restore_preflight(struct lq_session *session,
                          const struct lq_logical *logical);

#endif
