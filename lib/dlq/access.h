/* Asks the broker what the user may do, without changing anything. */
#ifndef LQ_DLQ_ACCESS_H
#define LQ_DLQ_ACCESS_H

#include "transfer/session.h"

/*
 * Both return the statuses of transfer/session.h. `*denial` is the broker's
 * reply, or NULL if the user has the permission.
 */

/* Publishing to an exchange, which need not exist. */
enum lq_status lq_access_publish(struct lq_session *session,
                                 const char *exchange, const char *key,
                                 const char **denial) LQ_CHECK;

/*
 * Declaring the source of a binding, binding it, and publishing to it. The
 * source must be missing or have that binding already.
 */
enum lq_status lq_access_declare(struct lq_session *session,
                                 const struct lq_binding *binding,
                                 const char **denial) LQ_CHECK;

/* Sends one request on the control connection. A denial is LQ_OK. */
enum lq_status lq_access_request(struct lq_session *session,
                                 struct lq_request request,
                                 struct lq_answer *out) LQ_CHECK;

#endif
