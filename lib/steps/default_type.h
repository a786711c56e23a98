/* Changes the default queue type of a virtual host along with its queues. */
#ifndef LQ_STEPS_DEFAULT_TYPE_H
#define LQ_STEPS_DEFAULT_TYPE_H

#include "transfer/session.h"

/*
 * Sets it for the session's vhost, unless that has it or `type` is NULL. The
 * other settings stay. Returns as lq_management_accept().
 */
enum lq_status lq_default_type_set(struct lq_session *session,
                                   const char *type) LQ_CHECK;

/*
 * Refuses if `live` has a delay queue that the default `type` would harm: see
 * records/default_type.h. The names in `planned` do not count.
 */
enum lq_status lq_default_type_guard(struct lq_session *session,
                                     const char *type,
                                     const struct lq_live *live,

                                     const struct lq_map *planned) LQ_CHECK;

/* The same for the queues that the broker has now. */
enum lq_status
lq_default_type_guard_again(struct lq_session *session, const char *type,
                            const struct lq_map *planned) LQ_CHECK;

#endif
