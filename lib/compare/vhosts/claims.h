/*
 * What a run will put on the lists of its owner, or hand over to another owner.
 * A list is a right to delete, so this is part of the review. Does no I/O.
 */
#ifndef LQ_VHOSTS_CLAIMS_H
#define LQ_VHOSTS_CLAIMS_H

#include "compare/vhosts/owner.h"

enum lq_claim_action {
    LQ_CLAIM_CREATE, /* the run lists the object, and then creates it */
    LQ_CLAIM_ADOPT,  /* it lists an object that exists, or merges a vhost */
    LQ_CLAIM_RELEASE /* it stays: external, forgotten or a keeper's */
};

#define LQ_CLAIM_ACTIONS (LQ_CLAIM_RELEASE + 1)

/* "create", "adopt", "release": for programs to rely on. */
extern const char *const lq_claim_codes[LQ_CLAIM_ACTIONS];

struct lq_claim {
    enum lq_claim_action action;
    const char *line;
    const char *vhost; /* in a whole file, but not for a record; else NULL */
    struct lq_keeper keeper;
    bool is_forgotten; /* the files release it by name */
};

/* They live in the arena of the run. All zero: it has no owner. */
struct lq_claims {
    const char *owner;
    struct lq_array items; /* struct lq_claim */
    size_t counts[LQ_CLAIM_ACTIONS];
    bool changes_lines; /* also by dropping what is gone */
};

/* Finds the claims by the job's readings. LQ_OK or LQ_NOMEM. */
enum lq_status lq_claims_find(const struct lq_owner_job *job,
                              struct lq_claims *out) LQ_CHECK;

/* The texts below are printable. */

/* "queue 'a'", with its vhost and its keeper. */
const char *lq_claim_text(const struct lq_claim *claim, struct lq_arena *arena);

/* Those of the claims with an action, as const char *. */
struct lq_array lq_claims_texts(const struct lq_claims *claims,
                                enum lq_claim_action action,
                                struct lq_arena *arena);

/* "adopt 2 queues, 1 binding for owner ...", and what that means; or NULL. */
const char *lq_adoption_text(const struct lq_claims *claims,
                             struct lq_arena *arena);

/* Advice on each keeper of a released object or an adopted queue: const char *.
 */
struct lq_array lq_claims_advice(const struct lq_claims *claims,
                                 struct lq_arena *arena);

/* For a run without a review: gives the `notice` hook the first of these texts.
 */
void lq_claims_announce(const struct lq_claims *claims, bool is_dry,
                        const struct lilyq_hooks *hooks,
                        struct lq_arena *arena);

#endif
