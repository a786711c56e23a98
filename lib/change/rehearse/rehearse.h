/* Proves a plan on a broker, in a virtual host of its own. */
#ifndef LQ_REHEARSE_REHEARSE_H
#define LQ_REHEARSE_REHEARSE_H

#include "broker/client.h"
#include "change/rehearse/proof.h"
#include "change/rehearse/scenery.h"
#include "core/base/diag.h"
#include "lilyq.h"

struct lq_rehearsal {
    /* the caller sets these; the rest is zeroed at first */
    struct lq_scenery scenery; /* what its builder needs */
    struct lq_client *client;  /* with a management API */
    const struct lilyq_hooks *hooks;
    const char *scratch; /* the virtual host to make: lq_scratch_name() */
    bool given;          /* it exists, and is empty */
    uint64_t tolerance_millis;
    struct lq_proof *proofs; /* by logical queue: main, buckets, DLQ */
    size_t count;
    size_t failed;
    uint64_t millis;     /* that it took */
    const char *broker;  /* "host:5672", printable; NULL: not reached */
    const char *version; /* of the broker, or "" */
};

/*
 * Rehearses. The virtual host is gone afterwards, whatever happened, unless an
 * error in `diags` says why not. LQ_OK, whatever the proofs say; LQ_REFUSED (a
 * right or a name is missing, or a stop); LQ_LOST; LQ_INVALID (settings);
 * LQ_IO; LQ_NOMEM.
 */
enum lq_status lq_rehearse(struct lq_rehearsal *rehearsal,
                           struct lq_diags *diags) LQ_CHECK;

#endif
