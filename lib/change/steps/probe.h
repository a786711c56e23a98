/* Requests that only find out what the user may do. */
#ifndef LQ_STEPS_PROBE_H
#define LQ_STEPS_PROBE_H

#include "messages/transfer/session.h"

/*
 * Whether a probe may name this object. A probe provokes an error, and some
 * brokers hang up if they cannot word that error.
 */
bool lq_can_probe(const struct lq_session *session, const char *name);

/*
 * Checks that a new temporary queue is readable, if its name kept that from
 * being checked beforehand. LQ_REFUSED or LQ_LOST if it is not.
 */
enum lq_status lq_probe_declared(struct lq_session *session,
                                 const struct lq_queue *queue) LQ_CHECK;

#endif
