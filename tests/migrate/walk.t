#!/bin/bash
#
# Steps that take a broker from one plan to the next lose no message, and stop
# when somebody is in the way: walk.c takes them.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

refused=4 # the exit status when something is in the way

walk() {
    run "$build/tests/migrate/walk" -w 3000 \
        -m "http://127.0.0.1:$BROKER_API_PORT" "$url" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

# a queue of type $1, named $2, which has the key "k" of exchange "x"
queue_of() {
    declare_queue "$2" "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"$1\"${3:+,$3}}}"
    api POST "bindings/$vhost/e/x/q/$2" '{"routing_key":"k"}'
}

send() {
    "$build/tests/broker/letters" "$url" put x k >put.out 2>&1 ||
        bail_out "cannot publish: $(<put.out)"
}

# the number of each message of a queue, in order; it has none then
numbers() {
    take "$1" | jq -r '.body | fromjson.order' | paste -sd ' '
}

moves() {
    local -r from=$1 to=$2 rich='.message.properties += {
        priority: 3, correlation_id: "c", expiration: "3600000"}
        | .message.properties.headers += [{name: "CC", type: "array",
            value: [{type: "longstr", value: "spy"}]}]'

    new_vhost
    declare_exchange x '{"type":"direct"}'
    queue_of "$from" old
    declare_queue spy '{}'
    letters 0 600 "$rich" | send
    queue_of "$to" new
    api DELETE "bindings/$vhost/e/x/q/new/k"
    take old >before
    jq -c '{message: .}' before | send
    walk 'move old new' 'bind x k new' 'unbind x k old' 'rest old new' "delete $from old"
    exits 0 "$from to $to: a queue is replaced"
    has "$out" 'did 5 of 5, moved 600, duplicates 0' 'and all of it is counted'
    take new >after
    is "$(jq -c 'del(.exchange)' after)" \
        "$(jq -c 'del(.exchange)' before)" \
        'messages keep their order, key, properties and bodies'
    like "$(jq -r .exchange after | sort -u)" '^lilyq\.migrate\.[0-9a-f]*$' \
        'and come from an exchange, as consumers want it'
    is "$(api GET "queues/$vhost/new/bindings" | jq -r '.[].source | select(startswith("lilyq"))')" \
        "$(jq -r .exchange after | sort -u)" 'which still leads to the queue'
    is "$(take spy)" '' 'no other queue gets them'
}

stops() {
    local -r type=$1 consumer=$1.pid

    queue_of "$type" other
    letters 0 5 | send
    "$build/tests/broker/carry" "$url" watch other 20 >watch.out 2>&1 &
    echo $! >"$consumer"
    at_exit "kill $! 2>/dev/null"
    wait_for_consumer other
    walk 'move other new'
    exits $refused "$type: a queue that somebody consumes stays as it is"
    has "$err" "queue 'other' has a consumer: stop it first" 'and it says so'
    has "$out" 'did 0 of 1, moved 0' 'nothing is moved'
    kill "$(<"$consumer")"
}

wait_for_consumer() {
    local tries
    for ((tries = 0; tries < patience * 20; tries++)); do
        ! grep -q . watch.out || return 0
        pause 0.05
    done
    bail_out "nobody consumes $1"
}

moves classic quorum
stops quorum
moves quorum classic
stops classic

new_vhost
declare_exchange x '{"type":"direct"}'
queue_of classic home
queue_of classic bucket \
    '"x-message-ttl":1500,"x-dead-letter-exchange":"","x-dead-letter-routing-key":"home"'
api DELETE "bindings/$vhost/e/x/q/home/k"
letters 0 3 | send
walk 'unbind x k bucket' 'drain bucket' 'delete classic bucket'
exits 0 'a bucket drains, and goes'
is "$(numbers home)" '0 1 2' 'its messages are back'

queue_of classic full
letters 0 2 | send
walk 'unbind x k full' 'drain full' 'delete classic full'
exits $refused 'a queue that does not drain stays'
has "$err" "queue 'full' does not get empty: it still has 2 messages" 'and it says so'
has "$out" 'did 1 of 3' 'as it does how far it came'
is "$(numbers full)" '0 1' 'its messages are there'

walk 'unbind x k full' 'delete classic full' 'drop x'
exits 0 'an empty queue and its exchange go'
hasnt "$(api GET "exchanges/$vhost")$(api GET "queues/$vhost")" '"name":"x"' 'and are gone'

no_password_shown
done_testing
