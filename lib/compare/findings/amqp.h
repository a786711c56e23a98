/* Compares a plan with what a broker shows over AMQP. */
#ifndef LQ_COMPARE_AMQP_H
#define LQ_COMPARE_AMQP_H

#include "broker/broker.h"
#include "compare/findings/compare.h"

enum lq_amqp_scope {
    LQ_AMQP_COMPARED, /* checks all, and compares what is managed */
    LQ_AMQP_PASSIVE,  /* checks only whether each exists */
    LQ_AMQP_EXTERNAL  /* checks only what is external */
};

/* An answer that stands in the way of the plan. */
struct lq_denial {
    struct lq_request request; /* about a planned exchange or queue */
    struct lq_answer answer;
    bool refused; /* so nothing is known, and there is no finding */
};

struct lq_amqp_diff {
    struct lq_diff diff;
    struct lq_array denials; /* struct lq_denial, in the order of the plan: of
                                what differs, is external and missing, or was
                                refused */
};

/*
 * Compares without creating anything, whatever happens on the broker at the
 * same time: passive declarations find what is missing, and declarations that
 * cannot create anything compare what exists and is managed. A broker tells
 * only the first difference of each exchange and queue. What AMQP does not show
 * is unverified: bindings, unless one of their ends is missing; the
 * "declaration" of what exists, but was not or could not be compared; and
 * everything that the scope leaves out. AMQP shows nothing that is not planned.
 *
 * LQ_OK, even with denials; LQ_REFUSED when the hooks say stop; LQ_LOST;
 * LQ_NOMEM. In all cases but the last, `out` is complete: what has no answer is
 * unverified.
 */
enum lq_status lq_amqp_compare(struct lq_stages *stages,
                               const struct lq_topology *plan,
                               enum lq_amqp_scope scope,
                               struct lq_amqp_diff *out) LQ_CHECK;

/*
 * The same for a caller who wants everything or nothing: each refusal is an
 * error, and makes it LQ_REFUSED. With any status but LQ_OK, `out` is empty.
 */
enum lq_status lq_amqp_diff(struct lq_stages *stages,
                            const struct lq_topology *plan,
                            enum lq_amqp_scope scope,
                            struct lq_diff *out) LQ_CHECK;

/*
 * Whether AMQP can compare the exchange or queue of a request. A stream would
 * differ in the barrier, and a missing plugin may close the connection.
 */
bool lq_amqp_can_compare(const struct lq_request *request);

#endif
