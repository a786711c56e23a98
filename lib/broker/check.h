/* Checks that a management API is the broker's before its answers are used. */
#ifndef LQ_BROKER_CHECK_H
#define LQ_BROKER_CHECK_H

#include "broker/route.h"

/*
 * Does the check that the route asks for, over connections of its own. LQ_OK,
 * perhaps with a warning; LQ_NOMEM; or, with an error, LQ_REFUSED or LQ_LOST.
 */
enum lq_status lq_check_broker(const struct lq_route *route,
                               const struct lq_management_settings *management,
                               const struct lilyq_hooks *hooks,
                               struct lq_diags *diags) LQ_CHECK;

#endif
