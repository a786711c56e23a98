/* The queues and exchanges that dynamic shovels name. */
#ifndef LQ_LIVE_SHOVEL_H
#define LQ_LIVE_SHOVEL_H

#include "core/json/value.h"
#include "core/state/live.h"

/*
 * Adds to `shovels` each end of a shovel parameter that may be an object of
 * this virtual host. Any host may be this broker. Keeps nothing of the URIs,
 * which have passwords. A lack of memory is noted in the arena of `live`.
 */
void lq_live_add_shovel(struct lq_live *live, const json_t *parameter);

#endif
