#!/bin/bash
#
# A message that is handed to the dead-letter queue keeps the expiration that its
# publisher set, and is deleted there when it is due. A retry removes it.

. "${BASH_SOURCE[0]%/*}/lib.sh"

# The expiration leaves a busy machine time for the two clients that follow a publish.
new_vhost
deploy '[queue:c]' 'routing_key = c' \
    '[queue:q]' 'routing_key = q' 'queue_type = quorum'
for name in c q; do
    is "$(messages bare orders $name 1 9000)" '1 acked, 0 nacked, 0 returned' \
        "$name: a message that expires after 9 s"
    is "$(messages retry $name orders.dlx.v2 $name)" acked 'fails for good'
    holds 1 'and is a dead letter' $name.dlq.v2
    ok 'which is deleted' empties $name.dlq.v2
    is "$(ready $name)" 0 'and goes nowhere else'

    messages bare orders $name 1 9000 >/dev/null
    is "$(messages retry $name $retry $name.retry.500ms)" acked 'another is retried'
    is "$(messages retry $name orders.dlx.v2 $name)" acked 'and fails then'
    sleep 10
    is "$(ready $name.dlq.v2)" 1 'that dead letter stays'
    evidence "$name: a dead letter with an expiration of 9 s is gone after it," \
        "one that was retried is not"
done
done_testing
