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

#endif
