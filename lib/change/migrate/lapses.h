/* The settings that a queue loses when it is replaced. */
#ifndef LQ_MIGRATE_LAPSES_H
#define LQ_MIGRATE_LAPSES_H

#include "core/base/diag.h"
#include "core/policy/settings.h"

struct lq_migrate_job;

/*
 * Warns of what is in force on the old queue and not on the new one, where the
 * change of arguments does not show it: the keys of policies, priorities, the
 * overflow, and the default delivery limit. `before` is a live queue's, and
 * `policies` are those that `after` was found with.
 */
void lq_warn_of_lapses(const struct lq_queue_facts *before,
                       const struct lq_queue_facts *after,
                       const struct lq_policies *policies,
                       struct lq_diags *diags);

/*
 * For new quorum queues, warns of consumers with a global prefetch, or that the
 * broker does not show it.
 */
enum lq_status lq_warn_of_quorum(const struct lq_migrate_job *job) LQ_CHECK;

#endif
