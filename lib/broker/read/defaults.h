/* What a broker makes of the types in a definitions file. */

#ifndef LQ_LIVE_DEFAULTS_H
#define LQ_LIVE_DEFAULTS_H

#include "broker/http/management.h"
#include "core/state/live.h"

/*
 * Asks for `exchange_types` if the plan needs a plugin's, for
 * `default_queue_type` if it gives one or has a queue without a type, and for
 * the types of queues that have no x-queue-type. What the API does not
 * show stays as it is. Returns as lq_management_json().
 */
enum lq_status lq_live_ask_types(struct lq_management *management,
                                 const struct lq_topology *plan,
                                 struct lq_live *live) LQ_CHECK;

#endif
