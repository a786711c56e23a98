/* What an apply made of an object or a record. */
#ifndef LQ_MODEL_OUTCOME_H
#define LQ_MODEL_OUTCOME_H

/* What became of one resource. */
enum lq_result {
    LQ_NOT_DONE,   /* not declared: the run ended before */
    LQ_CREATED,    /* was missing, is now declared */
    LQ_EXISTING,   /* was there, and equivalent */
    LQ_ENSURED,    /* a binding declared between resources that were there:
                      AMQP does not tell whether it is new */
    LQ_DECLARED,   /* either new, or was there and equivalent */
    LQ_PENDING,    /* missing, and left missing by a dry run */
    LQ_VERIFIED,   /* external, exists */
    LQ_UNVERIFIED, /* cannot be checked, and was not declared: an external
                      binding, which may be missing; in a dry run, any binding,
                      and what came or went meanwhile */
    LQ_CONFLICT,   /* exists, but not as planned */
    LQ_FAILED,     /* refused: permission, limit, missing external, ... */
    LQ_UNCERTAIN,  /* sent, but the connection ended before an answer */
    LQ_UPDATED     /* a policy that was there, but different */
};

#define LQ_RESULT_COUNT 12

struct lq_outcome {
    enum lq_result result;
    int code;         /* AMQP reply code of a conflict or failure, HTTP status
                         of a policy's failure, otherwise 0 */
    const char *text; /* the broker's words, or NULL */
};

#endif
