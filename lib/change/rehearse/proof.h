/* What a rehearsal proves: one thing after another, each with what is wrong. */
#ifndef LQ_REHEARSE_PROOF_H
#define LQ_REHEARSE_PROOF_H

#include "compare/findings/finding.h"
#include "core/model/topology.h"

enum lq_proof_kind {
    LQ_PROOF_MAIN,        /* the main queue, and what no queue wants */
    LQ_PROOF_BUCKET,      /* a retry through a bucket */
    LQ_PROOF_DEAD_LETTERS /* the way into the DLQ, and back by a replay */
};

struct lq_proof {
    enum lq_proof_kind kind;
    const struct lq_logical *logical;
    const struct lq_bucket *bucket; /* NULL: it is about none */
    uint64_t ttl_millis;    /* of the bucket, as it was in the rehearsal */
    uint64_t took_millis;   /* until the message was back */
    bool returned;          /* it was */
    struct lq_array faults; /* const char *: what went wrong, printable */
    struct lq_array causes; /* const struct lq_finding *: what explains it */
};

static inline bool lq_proof_failed(const struct lq_proof *proof)
{
    return proof->faults.count > 0;
}

/* The name of the queue that it is about. */
static inline const char *lq_proof_queue(const struct lq_proof *proof)
{
    if (proof->kind == LQ_PROOF_BUCKET) {
        return proof->bucket->queue_name;
    }
    return proof->kind == LQ_PROOF_MAIN ? proof->logical->entry->name
                                        : proof->logical->dead_letter_queue;
}

#endif
