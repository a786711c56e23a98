/* Asks the broker what the user may do, without changing anything. */
#ifndef LQ_DLQ_ACCESS_H
#define LQ_DLQ_ACCESS_H

#include "messages/transfer/session.h"

/*
 * All return the statuses of transfer/session.h. `*denial` is the broker's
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

/*
 * Publishing the copies of transfer/rescue.h to a dead-letter queue.
 * `*obstacle` is a constant that says what prevents it, or NULL.
 */
enum lq_status lq_access_copy(struct lq_session *session,
                              const struct lq_logical *logical,
                              const char **obstacle) LQ_CHECK;

/* Sends one request on the control connection. A denial is LQ_OK. */
enum lq_status lq_access_request(struct lq_session *session,
                                 struct lq_request request,
                                 struct lq_answer *out) LQ_CHECK;

/* The same for a passive declare of a queue. */
enum lq_status lq_access_check_queue(struct lq_session *session,
                                     const char *name,
                                     struct lq_answer *out) LQ_CHECK;

#endif
