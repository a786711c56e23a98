/* The counts of messages and consumers that a comparison needs. */
#ifndef LQ_DIFF_COUNTS_H
#define LQ_DIFF_COUNTS_H

#include "broker/client.h"
#include "compare/findings/finding.h"

/*
 * Gives `live` its counts, and LQ_LIVE_HAS_FIGURES. If the findings of
 * `diff` depend on only a few queues, the others stay uncounted; without
 * `diff`, none does. Tries as often as lq_persist(), and returns as
 * lq_live_ask().
 */
enum lq_status lq_diff_count(struct lq_client *client,
                             const struct lq_topology *plan,
                             const struct lq_diff *diff,
                             struct lq_live *live) LQ_CHECK;

#endif
