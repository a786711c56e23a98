/*
 * Returns copies to the positions of their originals.
 *
 * A copy arrives at the tail of its queue. But a quorum queue delivers requeued
 * messages first, in the order of their requeueing, so a reader that holds the
 * whole queue can put it in any order without publishing anything else.
 */
#ifndef LQ_TRANSFER_ORDER_H
#define LQ_TRANSFER_ORDER_H

#include "messages/transfer/rescue.h"

/*
 * How many more messages to read in search of the first that was never
 * requeued. The last one read was requeued `requeues` times, as were the
 * `alike` last ones. Each message read beyond it must be held by every later
 * read too.
 */
size_t lq_order_search_size(int64_t requeues, size_t alike);

/*
 * Whether an unsettled message belongs behind a copy that is not held, or the
 * queue may sort such copies by priority.
 */
bool lq_order_needs_copies(const struct lq_rescue *rescue);

/*
 * Requeues unsettled messages by position, until the rest can be requeued in
 * the order of their delivery. `*kept` is false if it gave up: at `until`, some
 * seconds after a cancellation, or because requeued messages did not appear.
 */
enum lq_status lq_order_restore(const struct lq_rescue *rescue, uint64_t until,
                                bool *kept) LQ_CHECK;

#endif
