/*
 * The numbers of a passive declare.
 *
 * The broker answers 0 messages and 0 consumers for a quorum queue whose leader
 * takes more than 250 ms, so zeros that come as late are asked for again. It
 * answers the same at once while the leader's node is down, which only the
 * management API or a consumer can tell from an empty queue.
 */
#ifndef LQ_TRANSFER_COUNT_H
#define LQ_TRANSFER_COUNT_H

#include "broker/broker.h"

/* How long late zeros are asked for again; more than an election takes. */
#define LQ_COUNT_PATIENCE_MILLIS 10000

/*
 * Runs a batch of LQ_CHECK_QUEUE, and returns as the broker's run(). An answer
 * that is still `uncounted` means that the numbers are unknown.
 */
enum lq_status lq_count_queues(struct lq_broker *broker,
                               const struct lq_batch *batch) LQ_CHECK;

#endif
