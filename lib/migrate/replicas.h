/* What the steps of a migration or a prune need of a cluster. */
#ifndef LQ_MIGRATE_REPLICAS_H
#define LQ_MIGRATE_REPLICAS_H

#include "migrate/plan.h"
#include "transfer/members.h"

/*
 * Reads the cluster, and refuses if a queue that the steps delete or move
 * messages to has an offline member, or would have one once it is declared.
 */
enum lq_status lq_replicas_check(struct lq_session *session,
                                 const struct lq_steps *steps,
                                 struct lq_cluster *out) LQ_CHECK;

#endif
