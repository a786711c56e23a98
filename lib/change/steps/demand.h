#ifndef LQ_STEPS_DEMAND_H
#define LQ_STEPS_DEMAND_H

#include "messages/transfer/depth.h"

/* Requests that change the broker, and must all be granted. */
struct lq_demand {
    const struct lq_request *requests;
    size_t count;
    bool in_order; /* as in struct lq_batch */
    bool at_rest;  /* nothing is consumed meanwhile, however long it takes */
    bool ignores_stop; /* they are sent even if the hooks say stop */
};

/*
 * Makes them through the session's connection. LQ_OK; LQ_REFUSED, with an
 * error, when the broker denies one or an alarm blocks it, or when the hooks
 * say stop: none is then sent any more; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_demand(struct lq_session *session,
                         const struct lq_demand *demand) LQ_CHECK;

/* The same for one request. */
enum lq_status lq_demand_one(struct lq_session *session,
                             struct lq_request request) LQ_CHECK;

/* The same for a bind, or an unbind, of each of the bindings in order. */
enum lq_status lq_demand_bindings(struct lq_session *session,
                                  enum lq_request_kind kind,
                                  const struct lq_binding *bindings,
                                  size_t count) LQ_CHECK;

#endif
