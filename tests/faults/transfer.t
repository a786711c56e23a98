#!/bin/bash
#
# lib/messages/transfer on a broker without a metrics collector, with other size limits,
# and behind a slow link.

unset BROKER_PORT
# shellcheck disable=SC2034 # node.sh reads it
node_settings='management_agent.disable_metrics_collector = true
frame_max = 262144'

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/messages.sh
. "$here/messages.sh"

dead=orders.dlq.v2

begin classic
new_queue empty quorum
new_queue target quorum
messages put target 1
hold_one target
transfer depth empty target
is "$out" 'empty: 0 messages
target: 1 message (1 unacknowledged, 0 held)' 'queues are counted without the collector'

messages put orders 1 0 130850
messages dead-letter orders
messages await $dead 1 >/dev/null
dlq list -m --fail-above 0
exits 3 'by dlq list, too'
transfer drain $dead target
has "$out" 'done: 1 moved' 'a higher frame_max lets large headers move'

new_queue slow classic
messages put slow 1 1200000
messages put slow 20
run_relay "$BROKER_PORT" throttle 100000
url=${url/:$BROKER_PORT/:$peer_port} transfer drain slow target
is "$out" 'done: 21 moved, 0 dropped, 0 doubtful' 'a message may take 12 s each way'

messages put $dead 50
messages put $dead 1 300000
messages put $dead 50
node_ctl eval 'persistent_term:put(max_message_size, 200000),
    application:set_env(rabbit, max_message_size, 200000).' >ctl.out
allow "$BROKER_USER" '.*' '^orders' '.*'
dlq replay --expect 101 --rate max --allow-no-consumer orders
exits 4 'a message over max_message_size stops a replay before it begins'
has "$err" 'max_message_size, now 200000' 'and the limit is named'
allow "$BROKER_USER" '.*' '.*' '.*'
transfer drain $dead empty
is "$out" 'too large: 50 moved, 0 dropped, 0 doubtful' 'a drain stops before it'
is "$(messages await $dead 51) $(messages await empty 50)" '51 50' 'without a duplicate'

if at_least 4.3; then
    begin quorum
    api PUT "policies/$vhost/limit" '{"pattern":"","priority":9,"definition":{"delivery-limit":2}}'
    messages put orders 1
    messages reject orders 3
    messages await $dead 1 >/dev/null
    node_ctl set_vm_memory_high_watermark 0.000001 >/dev/null
    dlq show -m orders
    node_ctl set_vm_memory_high_watermark 0.9 >/dev/null
    has "$err" 'an alarm blocks publishing copies' 'a read that may need copies is refused in an alarm'
    is "$(messages take $dead 1)" 0 'so a message past the delivery limit stays'
fi

done_testing
