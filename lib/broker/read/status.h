/*
 * What only a running broker knows, beyond its definitions. A management API
 * that lacks an endpoint, or denies it to the user, leaves the fact unknown.
 */
#ifndef LQ_LIVE_STATUS_H
#define LQ_LIVE_STATUS_H

#include "broker/http/management.h"
#include "core/state/live.h"

/*
 * Sets `max_queues`, `max_connections` and `permits_transient`. LQ_OK, or as
 * lq_management_get().
 */
enum lq_status lq_live_ask_limits(struct lq_management *management,
                                  struct lq_live *live) LQ_CHECK;

/* Whether Khepri is the metadata store. LQ_OK, or as lq_management_get(). */
enum lq_status lq_live_ask_khepri(struct lq_management *management,
                                  enum lq_live_flag *out) LQ_CHECK;

/*
 * Sets `shovels` from those of every virtual host that the user may see, or
 * `shovels_denied`. LQ_OK, or as lq_management_get().
 */
enum lq_status lq_live_ask_shovels(struct lq_management *management,
                                   struct lq_live *live) LQ_CHECK;

/*
 * Asks for the object of one queue, with its statistics: the `report` of
 * policy/settings.h. It is kept in the arena of `live`; NULL if the API does
 * not show it. LQ_OK, or as lq_management_get().
 */
enum lq_status lq_live_ask_report(struct lq_management *management,
                                  const struct lq_live *live, const char *queue,
                                  const json_t **out) LQ_CHECK;

/* Whether a queue of the plan exists as a quorum queue. */
bool lq_live_has_quorum(const struct lq_live *live,
                        const struct lq_topology *plan);

/*
 * Sets `leaderless` of the plan's quorum queues, whose `counted` and `down`
 * must have been read. Warns if the broker is too old to tell a queue without a
 * leader from a new one. LQ_OK, or as lq_management_get().
 */
enum lq_status lq_live_ask_leaders(struct lq_management *management,
                                   const struct lq_topology *plan,
                                   struct lq_diags *diags,
                                   struct lq_live *live) LQ_CHECK;

#endif
