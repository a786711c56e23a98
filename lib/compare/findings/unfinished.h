/*
 * Recognizes the temporary queues, backup exchanges and marks of rescue files
 * that a migration left.
 */
#ifndef LQ_COMPARE_UNFINISHED_H
#define LQ_COMPARE_UNFINISHED_H

#include "broker/broker.h"
#include "compare/findings/finding.h"

/* The exchange of that name that a plan manages, or NULL. */
const struct lq_exchange *lq_managed_exchange(const struct lq_topology *plan,
                                              const char *name);

/* Warns that the temporary queue of `queue` exists. */
void lq_warn_temporary(const char *queue, struct lq_diags *diags);

/* The command that publishes the messages of a rescue file. */
const char *lq_restore_command(const char *path, const char *vhost,
                               struct lq_arena *arena);

/*
 * Adds an error for each marked rescue file of a plan, or a warning if it is a
 * private copy. Returns whether it has added an error.
 */
bool lq_report_rescue_files(const struct lq_topology *plan,
                            const struct lq_live *live, struct lq_diags *diags);

/*
 * Adds a finding for each such file, for each exchange of a whole plan that has
 * a backup, and for the holder of each of the lq_abandoned_queues().
 */
void lq_diff_unfinished(const struct lq_topology *plan,
                        const struct lq_live *live, struct lq_arena *arena,
                        struct lq_diff *diff);

/*
 * Warns of each temporary queue in `live` whose queue the plan manages, and of
 * every backup exchange.
 */
void lq_warn_unfinished(const struct lq_topology *plan,
                        const struct lq_live *live, struct lq_diags *diags);

/* Warns of all three for what the plan lacks, which may be another team's. */
void lq_warn_unplanned_temporaries(const struct lq_topology *plan,
                                   const struct lq_live *live,
                                   struct lq_diags *diags);

/*
 * lq_warn_unfinished() over AMQP, by passive declarations. Each miss closes a
 * channel, so this leaves out retry buckets, whose messages return by
 * themselves. A failure is not reported, and may leave the connection unusable:
 * call this last.
 */
void lq_probe_unfinished(const struct lq_topology *plan,
                         struct lq_broker *broker,
                         const struct lilyq_hooks *hooks,
                         struct lq_diags *diags);

#endif
