/*
 * Waiting for queues to get a policy.
 *
 * The node that takes the write of a policy, or of an operator policy, only
 * sends a classic queue a message about it, and answers at once. What the API
 * then lists as the queue's policy comes from the metadata store or from the
 * statistics. But for the totals, that node calls the queue's process, and the
 * call travels behind the message. A passive declare may take another way.
 *
 * A quorum queue has the policy when the write is answered, if it is available.
 * A new queue begins with the policies that the declaring node knows.
 */
#ifndef LQ_TRANSFER_POLICY_WAIT_H
#define LQ_TRANSFER_POLICY_WAIT_H

#include "broker/client.h"

/*
 * Returns once each of these queues that exists has the policies that the
 * client has set or deleted. Needs only the management API, and sends nothing
 * without queues. LQ_OK, LQ_LOST (a queue stays unavailable), or as
 * lq_management_json(). Errors go to the client's diags.
 */
enum lq_status lq_policies_await(const struct lq_client *client,
                                 const char *const *queues,
                                 size_t count) LQ_CHECK;

#endif
