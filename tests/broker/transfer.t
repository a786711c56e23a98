#!/bin/bash
#
# Counting, deleting and draining queues. The broker's statistics are a minute
# old, so none of it can rely on them.

. "${BASH_SOURCE[0]%/*}/lib.sh"
. "$here/dead.sh"
. "$here/messages.sh"

new_vhost
for type in classic quorum; do
    for state in empty ready unacked; do
        new_queue "$type-$state" "$type"
    done
    messages put "$type-ready" 2
    messages put "$type-unacked" 1
    hold_one "$type-unacked"
done
new_queue held quorum '"x-message-ttl":1,"x-dead-letter-exchange":"missing",
    "x-dead-letter-strategy":"at-least-once","x-overflow":"reject-publish"'
messages put held 3

management='' transfer delete classic-empty
has "$err" 'holds an unknown number of messages' 'AMQP alone proves nothing'
transfer delete held {classic,quorum}-{empty,ready,unacked}
is "$out" $'classic-empty\nquorum-empty' 'only empty queues are deleted'
has "$err" "'held' was not deleted: it holds 3 messages (0 unacknowledged, 3 held)" \
    'dead letters that wait for their target count'
has "$err" "'classic-unacked' was not deleted: it holds 1 message (1 unacknowledged" \
    'and so do unacknowledged messages'
is "$(api GET "queues/$vhost" | jq length)" 5 'the broker still has the others'

for type in classic quorum; do
    new_queue "$type" "$type"
    new_queue "$type-target" "$type"
    new_queue "$type-small" classic '"x-max-length":300,"x-overflow":"reject-publish"'
    messages put "$type" 1000
    "$build/tests/broker/carry" "$url" one '' "$type" drop >carry.out 2>&1

    transfer drain "$type" missing
    is "$out" 'unroutable: 0 moved, 0 dropped, 0 doubtful' "$type: no target, no move"
    transfer drain "$type" "$type-small"
    is "$out" 'full: 300 moved, 0 dropped, 0 doubtful' 'a full target ends a drain'
    is "$err" "queue '$type-small' is full" 'with one error'
    transfer drain "$type" "$type-target"
    is "$out" 'done: 700 moved, 1 dropped, 0 doubtful' 'the next drain moves the rest'
    is "$(messages take "$type-small" 300) $(messages take "$type-target" 700)" \
        "$(seq -s ' ' 0 999)" 'each message arrives once, in order'
    is "$(messages await "$type" 0)" 0 'and none stays'
done

new_queue large classic
new_queue source classic '"x-dead-letter-exchange":"","x-dead-letter-routing-key":"large"'
messages put source 3
messages put source 1 0 130850
messages dead-letter source
is "$(messages await large 4)" 4 'x-death takes a header over frame_max'
transfer inspect large
has "$err" "'large' has 1 message with headers too large" 'an inspection finds it'
transfer drain large classic-target
is "$out" 'too large: 3 moved, 0 dropped, 0 doubtful' 'a drain stops before it'

done_testing
