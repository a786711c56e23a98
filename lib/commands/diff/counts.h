/* The counts of messages and consumers that a comparison needs. */
#ifndef LQ_DIFF_COUNTS_H
#define LQ_DIFF_COUNTS_H

#include "broker/client.h"
#include "compare/findings/finding.h"

/*
 * If the findings of `diff` depend on the counts of only a few queues, asks for
 * each of them and gives `live` LQ_LIVE_HAS_FIGURES. If `live` still lacks that
 * part, the caller has to count all queues. Returns as lq_live_fetch_counts().
 */
enum lq_status lq_diff_count_few(struct lq_client *client,
                                 const struct lq_topology *plan,
                                 const struct lq_diff *diff,
                                 struct lq_live *live) LQ_CHECK;

#endif
