#!/bin/bash
#
# What lint --all-queues says of hand-made topologies is what the broker does.

. "${BASH_SOURCE[0]%/*}/lib.sh"
# shellcheck source=tests/lib/routes.sh
. "$root/tests/lib/routes.sh"

# Declares the topology on standard input in a new vhost.
declare_topology() {
    "$root/tests/lib/definitions" |
        jq '{exchanges, queues, bindings, policies} | del(.[][].vhost)' >topology.json
    new_vhost
    api POST "definitions/$vhost" @topology.json || bail_out 'not declared'
}

findings() {
    "$lilyq" lint -q --all-queues -o json --url "$url" "$@" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" 2>/dev/null |
        jq -r '[.findings[] | select(.ignored == null) | "\(.code):\(.queue)"] | join(" ")'
}

check_route() {
    local names name counts=()
    declare_topology
    is "$(findings)" "$4" "$1: lint finds ${4:-nothing}"
    mapfile -t names < <(jq -r '.queues[].name' topology.json)
    for name in "${names[@]}"; do
        counts+=("$(grep -cxF "$name" <<<"${3// /$'\n'}")")
    done
    messages publish in "$2" 1 >/dev/null
    is "$(messages see work 1 drop)" 1 "$1: a message is rejected"
    pause 0.3
    # These brokers sort x-death, and then take the first rejection for a part of the cycle.
    if [[ $1 == 'a cycle of expiry' ]] && ! at_least 3.13; then
        holds 1 "$1: it stays in the cycle" two
        holds 1 "$1: and keeps moving" one
        return
    fi
    holds "${counts[*]}" "$1: it ends in ${3:-no queue}" "${names[@]}"
}
each_route check_route

to='dead-letter-exchange= dead-letter-routing-key'
declare_topology <<END
queue limited queue-type=quorum delivery-limit=1
queue work queue-type=quorum delivery-limit=1 $to=work.wait
queue work.wait message-ttl=50 $to=work
END
is "$(findings --ignore LQ067)" 'LQ049:limited LQ048:work' 'lint finds two delivery limits'
for name in limited work; do
    messages publish '' "$name" 1 >/dev/null
    is "$(messages see "$name" 2 reject)" 2 "a message of $name is requeued twice"
done
pause 1
holds '0 0 0' 'and both are gone' limited work work.wait

once='queue-type=quorum message-ttl=50 dead-letter-strategy=at-least-once'
declare_topology <<END
queue drops $once $to=gone
queue keeps $once $to=gone overflow=reject-publish
END
is "$(findings)" 'LQ047:drops LQ050:drops LQ047:keeps' 'lint finds the missing overflow'
messages publish '' drops 1 >/dev/null
messages publish '' keeps 1 >/dev/null
pause 12 # two updates of a quorum queue's totals
is "$(totals "$vhost" | jq -c 'sort_by(.name) | map(.messages)')" '[0,1]' \
    'only with reject-publish does a queue keep an unroutable dead letter'

declare_topology <<END
queue work
queue work.wait message-ttl=600000 max-length=2 $to=work
queue work.dlq max-length=2
END
is "$(findings)" 'LQ052:work.dlq LQ053:work.wait' 'lint finds both length limits'
messages publish '' work.wait 5 >/dev/null
messages publish '' work.dlq 5 >/dev/null
holds '3 2 2' 'three retries are early, three dead letters gone' work work.wait work.dlq
is "$(messages gaps work.wait 1 reject)" 0 'LQ054: a consumer gets a waiting message at once'

declare_topology <<END
queue work
queue work.wait message-ttl=600000 expires=8000 $to=work
END
sends '1 acked, 0 nacked, 0 returned' 'a message waits' '' work.wait 1
is "$(findings)" LQ051:work.wait 'lint finds x-expires'
deadline=$((SECONDS + patience))
while ((SECONDS < deadline)) && [[ $(messages publish '' work.wait 1) == 1* ]]; do
    pause 1
done
holds '0 gone' 'the queue expires although messages arrive, and takes them along' \
    work work.wait

declare_topology <<END
queue work queue-type=quorum delayed-retry-type=all delayed-retry-min=2000 $to=parked
queue parked
END
messages publish '' work 1 >/dev/null
if at_least 4.3; then
    is "$(messages gaps work 1 reject) $(findings)" '2 ' 'delayed retry works'
else
    is "$(messages gaps work 1 reject) $(findings)" '0 LQ055:work' \
        'delayed retry is ignored, and lint says so'
fi

# fails FINDINGS COUNTS NAME QUEUE...: where a message that 'work' rejects ends.
fails() {
    is "$(findings)" "$1" "lint finds $1"
    messages publish '' work 1 >/dev/null
    is "$(messages see work 1 drop)" 1 'a message is rejected'
    holds "${@:2}"
}

dlq=$'exchange dlx fanout\nqueue dead\nbinding dlx - dead'
declare_topology <<<"$dlq"$'\nqueue work deadletter-exchange=dlx'
fails LQ058:work '0 0' 'a misspelt argument is ignored' work dead
declare_topology <<<"$dlq"$'\nqueue work'
fails LQ057:dead '0 0' 'an unused exchange gets nothing' work dead
api PUT "policies/$vhost/cap" '{"pattern":"work","priority":1,"definition":{"max-length":9}}'
api PUT "policies/$vhost/dlx" '{"pattern":"work","definition":{"dead-letter-exchange":"dlx"}}'
fails LQ059:work '0 0' 'policies are not merged' work dead

declare_topology <<END
exchange dlx fanout
queue work dead-letter-exchange=dlx
queue mail dead-letter-exchange=dlx
queue work.dlq
queue mail.dlq
binding dlx work work.dlq
binding dlx mail mail.dlq
END
fails 'LQ060:mail LQ060:work' '1 1' 'a fanout exchange ignores keys' work.dlq mail.dlq

declare_topology <<END
exchange events fanout
queue work
queue other
queue work.delay message-ttl=50 dead-letter-exchange=events
binding events - work
binding events - other
END
is "$(findings)" LQ061:work.delay 'lint finds the shared return'
messages publish '' work.delay 1 >/dev/null
holds '1 1' 'both subscribers get the delayed message' work other

declare_topology <<<"queue work $to=work.dlq"
declare_queue work.dlq '{"durable": true, "auto_delete": true}'
fails LQ062:work.dlq 1 'an auto-delete queue gets a dead letter' work.dlq
amqp-consume -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" -q work.dlq -c 1 \
    -- sh -c 'cat; false' >/dev/null
holds gone 'and goes when a consumer leaves without acknowledging it' work.dlq

declare_topology <<END
exchange failed headers
queue work dead-letter-exchange=failed
queue late
queue exact
END
for binding in late:all exact:all-with-x; do
    api POST "bindings/$vhost/e/failed/q/${binding%:*}" "{\"arguments\":
        {\"x-match\": \"${binding#*:}\", \"x-first-death-reason\": \"expired\"}}"
done
has "$(findings)" LQ066:late 'lint finds a header that is not compared'
hasnt "$(findings)" LQ066:exact 'and not with all-with-x'
messages publish '' work 1 >/dev/null
is "$(messages see work 1 drop)" 1 'a message is rejected'
holds '1 0' 'and only that binding takes it for an expired one' late exact

for how in nack reject; do
    declare_topology <<<"$dlq"$'\nqueue work queue-type=quorum delivery-limit=4 dead-letter-exchange=dlx'
    found='' times=5
    if at_least 4.3; then
        found=LQ067:work
        [[ $how == reject ]] || times=30
    fi
    is "$(findings)" "$found" "lint finds ${found:-nothing} for a delivery limit"
    messages publish '' work 1 >/dev/null
    is "$(messages see work 30 $how)" $times "$how: a message is delivered $times of 30 times"
done

declare_topology <<END
exchange events fanout
queue large queue-type=stream max-age=1s
queue small queue-type=stream max-age=1s stream-max-segment-size-bytes=4096
binding events - large
binding events - small
END
is "$(findings)" LQ068:large 'lint finds the age limit with large segments'
has_aged() {
    messages publish events '' 2 4096 >/dev/null
    (($(messages first small) > 0))
}
wait_until 'the stream with small segments deletes old messages' has_aged
is "$(messages first large)" 0 'the other stream still has them'

done_testing
