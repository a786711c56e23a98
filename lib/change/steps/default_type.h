/* Changes the default queue type of a virtual host along with its queues. */
#ifndef LQ_STEPS_DEFAULT_TYPE_H
#define LQ_STEPS_DEFAULT_TYPE_H

#include "messages/transfer/session.h"

struct lq_delay_search; /* see records/default_type.h */

/*
 * Sets it for the session's vhost, unless that has it or `type` is NULL. The
 * other settings stay. Returns as lq_management_accept().
 */
enum lq_status lq_default_type_set(struct lq_session *session,
                                   const char *type) LQ_CHECK;

/*
 * Prepares the guards below for a change from the default `former`. `*out`
 * lives in the session's arena. Returns as lq_management_get().
 */
enum lq_status lq_delay_search_ask(struct lq_session *session,
                                   const struct lq_topology *plan,
                                   const char *former,
                                   const struct lq_delay_search **out) LQ_CHECK;

/*
 * Refuses if `live` has a delay queue that the default `type` would harm,
 * unless the vhost had that default when the session read it.
 */
enum lq_status
lq_default_type_guard(struct lq_session *session, const char *type,
                      const struct lq_live *live,
                      const struct lq_delay_search *search) LQ_CHECK;

/* The same for the queues that the broker has now. */
enum lq_status
lq_default_type_guard_again(struct lq_session *session, const char *type,
                            const struct lq_delay_search *search) LQ_CHECK;

#endif
