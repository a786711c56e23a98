/* How many messages a run may drop, and how many it would. */
#ifndef LQ_LOSS_CONSENT_H
#define LQ_LOSS_CONSENT_H

#include "core/base/diag.h"
#include "core/base/map.h"

/* A sum to which each id adds only its greatest number. */
struct lq_drop_sum {
    struct lq_map by_id; /* uint64_t */
    uint64_t total;
};

/*
 * It serves all vhosts and all checks of a run. A message that is at risk in
 * two ways, or is checked twice, counts once: the lower sum holds.
 */
struct lq_drop_consent {
    bool given;
    uint64_t least;
    uint64_t most;
    struct lq_drop_sum lost;    /* by the queue or link that loses messages */
    struct lq_drop_sum at_risk; /* by the queue or link that has them now */
    bool is_unknown;            /* a queue at risk could not be counted */
    bool has_stream;            /* one is a stream, which reading leaves full */
    bool has_temporary; /* one is a temporary queue, which nobody reads */
};

/*
 * Reads LILYQ_OPTION_EXPECT_DROPPED: "90", a range such as "0-500", or NULL.
 * LQ_OK, or LQ_INVALID with an error.
 */
enum lq_status lq_drop_consent_read(const char *text, struct lq_diags *diags,
                                    struct lq_drop_consent *out) LQ_CHECK;

/* Adds messages to a sum. The id is a name and the vhost that has it. */
void lq_drop_sum_add(struct lq_drop_sum *sum, const char *vhost,
                     const char *name, uint64_t messages);

/* Whether the user agrees to at least the messages that are counted so far. */
bool lq_drop_is_agreed(const struct lq_drop_consent *consent);

/* Adds lost messages to both sums. Returns whether the user agrees to them. */
bool lq_drop_count(struct lq_drop_consent *consent, const char *vhost,
                   const char *name, uint64_t messages);

/*
 * Once all is counted: adds an error with the advice unless the user agrees to
 * the sum. Returns whether the user does.
 */
bool lq_drop_consent_check(const struct lq_drop_consent *consent,
                           struct lq_diags *diags);

#endif
