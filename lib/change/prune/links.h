/* Keeps prune from stopping a federation link or shovel that holds messages. */
#ifndef LQ_PRUNE_LINKS_H
#define LQ_PRUNE_LINKS_H

#include "change/steps/step.h"
#include "compare/records/records.h"
#include "messages/transfer/session.h"

/*
 * Refuses steps that unbind from a federated exchange whose link has a backlog,
 * or delete one whose link may have.
 * Returns as in transfer/session.h.
 */
enum lq_status lq_prune_guard_links(struct lq_session *session,
                                    const struct lq_steps *steps) LQ_CHECK;

/*
 * Gives `out`, by id, a printable reason for each shovel, upstream and upstream
 * set in the set `left` whose deletion may lose messages. Returns as
 * lq_management_json().
 */
enum lq_status lq_prune_find_backlogs(struct lq_client *client,
                                      const struct lq_records *live,
                                      const struct lq_map *left,
                                      struct lq_map *out) LQ_CHECK;

#endif
