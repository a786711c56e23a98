#!/bin/bash
#
# lilyq dlq replay gives letters back to a consumer that has the framework's
# rules; it finds beforehand what speaks against it, and stops when it must.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

# untouched NAME: the three letters are where they were
untouched() {
    is "$(numbers orders.dlq.v2)" '1 2 3' "$type: $1"
}

refuses() {
    framework odd plan.json orders \
        '{"x-lily-event-id": null, "x-lilyq-replay-count": 3}'
    declare_queue spy '{}'
    api POST "bindings/$vhost/e/orders/q/spy" '{"routing_key":"orders"}'
    api DELETE "bindings/$vhost/e/orders/q/orders/orders"
    local -r before=$(numbers orders.dlq.v2)
    dlq replay -m --expect 3 orders
    exits 4 "$type: what speaks against a replay is found first"
    has "$err" 'found 4 messages instead of 3' 'such as another number of letters'
    has "$err" "queue 'orders' would get no message" 'a binding that is missing'
    hasnt "$err" spy 'but not one that is too many'
    has "$err" "queue 'orders' has no consumer" 'nobody who consumes'
    has "$err" '1 of 4 messages would be refused again by a Lily consumer, the first because x-lily-event-id is missing' \
        'letters that help nobody'
    has "$err" '1 of 4 messages failed again after 3 replays or more' 'or never helped'
    is "$(numbers orders.dlq.v2)" "$before" 'and no letter is touched'
    is "$(echo lilyq-*)" 'lilyq-*' 'nor anything written down'
    sed 's/^retention.main_max_messages = .*/retention.main_max_messages = 2/' lilyq.ini >small.ini
    dlq replay -m --expect 4 orders small.ini
    hasnt "$err" 'has room for' "$type: a limit that is only planned does not count"

    dlq replay --spend-delivery --expect 3 --skip-refused --allow-no-consumer --max-replays 4 orders
    exits 0 "$type: over AMQP, the letters are replayed"
    has "$err" 'left 1 message in orders.dlq.v2 that a Lily consumer would refuse again' \
        'but for those that help nobody'
    is "$(numbers orders)/$(numbers spy)" '1 2 3/' 'to their own queue alone'
    api DELETE "queues/$vhost/orders/contents"
    api DELETE "queues/$vhost/spy"
    api DELETE "queues/$vhost/orders.dlq.v2"
    apply -q --no-policies
    rm -f lilyq-*
}

stops() {
    fill 3
    api DELETE "bindings/$vhost/e/orders/q/orders/orders"
    allow "$BROKER_USER" '^(orders|lilyq.lock)' '.*' '.*' # but no replay exchange
    dlq replay --spend-delivery --expect 3 --window 1 --allow-no-consumer --allow-fan-out orders
    allow "$BROKER_USER" '.*' '.*' '.*'
    exits 5 "$type: a letter that no queue takes stops it"
    has "$err" 'no queue takes the messages (NO_ROUTE)' 'and it says so'
    has "$(cat lilyq-replay-*)" '"fate":"returned","first":1,"last":1' 'as the journal does'
    untouched 'and all letters are where they were'
    apply -q --no-policies
    rm -f lilyq-replay-*
    dlq replay -m --expect 3 --allow-no-consumer --journal missing/journal orders
    exits 1 "$type: without a journal, nothing is done"
    has "$err" "cannot write 'missing/" 'and it says why'
    echo 'no audit' >notes
    dlq replay -m --expect 3 --allow-no-consumer --audit notes orders
    isnt "$status" 0 'nor without an audit'
    rm -f lilyq-* notes
    "$build/tests/broker/carry" "$url" lock lilyq.lock.orders.dlq.v2 jane@desk 60 >lock.out &
    local -r holder=$!
    wait_until 'the lock is taken' grep -qs locked lock.out
    dlq replay -m --expect 3 --allow-no-consumer orders
    exits 4 "$type: nobody replays the same letters at the same time"
    kill $holder
    wait $holder 2>/dev/null
    untouched 'and no letter is touched'
    dlq replay -m -n -o json --allow-no-consumer orders
    exits 3 "$type: a dry run counts them"
    is "$(jq -c '[.ending, .letters.chosen, .journal]' <<<"$out")" '["dry",3,null]' 'in JSON too'
    untouched 'and leaves them'
}

# types TEXT [ARGUMENT...]: into the terminal that a replay runs on; sets $shown and
# $status
types() {
    local command text=$1
    shift
    printf -v command '%q ' "$lilyq" dlq replay --no-color --url "$url" \
        --management-url "$management" --allow-no-consumer orders "$@"
    status=0
    shown=$(set -o pipefail; echo "$text" | script -qec "$command" /dev/null | tr -d '\r') || status=$?
    err=$shown
    echo "$shown" >>"$seen"
}

asks() {
    types 2
    exits 4 "$type: on a terminal, a number that is wrong ends it"
    has "$shown" 'This moves 3 messages from orders.dlq.v2 to orders' 'after it said what it would do'
    has "$shown" 'up to 3 of them may be delivered twice' 'what may become of them'
    has "$shown" 'up to 3 of them may be delivered twice' 'and what may go wrong'
    untouched 'and no letter is touched'
    rm -f lilyq-replay-*
    # A rate below 1/s is not shown, so a stall must not bring it that low.
    fill 297 4
    # The first replayed letter waits in the relay until another has died.
    run_relay "$BROKER_PORT" gate x-lilyq-replay-count /usr/bin/python3 "$here/framework.py" \
        "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" fill plan.json orders 1 301
    url=${url/:$BROKER_PORT/:$peer_port} types 300 --rate 200/s
    exits 0 "$type: the right one goes on"
    like "$shown" '% of 300, [0-9]+/s' 'and shows how fast'
    is "$(numbers orders)/$(numbers orders.dlq.v2)" "$(seq -s ' ' 300)/301" \
        'a letter that died in the meantime stays'
    rm lilyq-audit.jsonl
    api DELETE "queues/$vhost/orders/contents"
    api DELETE "queues/$vhost/orders.dlq.v2/contents"
    fill 3
}

replays() {
    consume well 2 3
    dlq replay -m -o json --expect 3 orders
    exits 0 "$type: letters are replayed"
    is "$(jq -c '[.ending, .letters.done, .letters.doubtful]' <<<"$out")" '["done",3,0]' 'all of them'
    has "$err" 'a message that fails again is back in orders.dlq.v2 after about' \
        'and it says when to look for those that fail again'
    is "$(numbers orders.dlq.v2)" '' 'and gone from the dead letters'
    is "$(consumed)" $'admitted 1 0\nadmitted 2 0\nadmitted 3 0' \
        'their consumer admits them as fresh events'
    is "$(sort -u <(jq -r 'select(.result == "confirmed") | .event_id' lilyq-audit.jsonl) | wc -l)" 3 \
        'and the audit names each'
}

# What is kept arrives as it was, whatever its type.
keeps() {
    letters 1 1 '.message.properties += {content_encoding: "br", priority: 3,
        correlation_id: "ü", reply_to: "me", message_id: "m", timestamp: 1700000000,
        type: "t", app_id: "a"} | .message.properties.headers += [
        {name: "V", type: "void"}, {name: "t", type: "bool", value: true},
        {name: "b", type: "int8", value: -7}, {name: "B", type: "uint8", value: 200},
        {name: "s", type: "int16", value: -300}, {name: "u", type: "uint16", value: 60000},
        {name: "i", type: "uint32", value: 4000000000},
        {name: "l", type: "int64", value: 5000000000},
        {name: "f", type: "float", value: 0.5}, {name: "d", type: "double", value: 0.30000000000000004},
        {name: "T", type: "timestamp", value: 1700000000},
        {name: "x", type: "bytes", value: {base64: "AP/+"}},
        {name: "F", type: "table", value: [{name: "A", type: "array", value: [
            {type: "int32", value: 1}, {type: "longstr", value: "ü"}]}]}]' >sent
    put orders <sent
    dlq replay -m --expect 1 --allow-no-consumer orders
    exits 0 "$type: a letter with much in it is replayed"
    take orders | jq -cS '[.body, (.properties.headers |= sort_by(.name) | .properties)] |
        .[1].headers |= map(select(.name | test("^x-(lilyq|delivery|acquired)-") | not))' >got
    jq -cS '.message | [.body, (.properties.headers |= sort_by(.name) | .properties)] |
        .[1].headers |= map(select(.name | test("^x-(retry|lily-(failure|rejection))-") | not))' \
        sent >want
    ok 'and nothing that stays is changed' cmp want got
}

# With a consumer that still fails, the canary alone comes back.
guards() {
    fill 20
    types ''
    has "$shown" 'If the consumer still fails, 20 messages will have been replayed' \
        "$type: without a canary, it says how many go unproven"
    types '' --canary 2
    has "$shown" 'to orders in about 4 s' 'a canary gets the time that its retries take'
    consume badly 3 6
    # The second letter that comes back ends this wait.
    dlq replay -m --expect 20 --canary 2 --canary-wait "${patience}s" --max-bounces 2 orders
    exits 5 "$type: letters that come back stop it"
    has "$err" '2 messages came back, so the consumer still fails' 'and it says so'
    is "$(consumed)" 'admitted 1 0
admitted 1 1
admitted 1 2
admitted 2 0
admitted 2 1
admitted 2 2' 'after all of their retries'
    is "$(numbers orders.dlq.v2 | tr ' ' '\n' | sort -n | xargs)" "$(seq -s ' ' 20)" \
        'and the others are where they were'
}

# A queue with less room than the plan says.
fills_up() {
    api DELETE "queues/$vhost/orders"
    declare_queue orders "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"$type\",\"x-max-length\":5,
        \"x-overflow\":\"reject-publish\"}}"
    api POST "bindings/$vhost/e/orders/q/orders" '{"routing_key":"orders"}'
    dlq replay -m --expect 20 --allow-no-consumer orders
    has "$err" "queue 'orders' has room for 5 messages, not for 20" "$type: room is looked for"
    # this user cannot see the limit
    new_user "blind-$type" '^lilyq' '.*' '.*'
    LILYQ_PASSWORD=$user_password url=$user_url \
        dlq replay --spend-delivery --expect 20 --window 1 --allow-no-consumer orders
    exits 5 "$type: a main queue that fills up stops it"
    has "$err" 'orders is full' 'and it says so'
    is "$(wc -w < <(numbers orders.dlq.v2; numbers orders))" 20 'with each letter in one of both queues'
    rm -f lilyq-replay-*
    local -r left=$(numbers orders.dlq.v2 | wc -w)
    consume well 4 20
    dlq replay -m --expect "$left" --wait-for-room orders
    exits 0 "$type: or it waits until there is room"
    is "$(consumed | cut -d ' ' -f 2 | sort -n | uniq | wc -l)" 20 'and all arrive'
}

for kind in classic quorum; do
    begin $kind
    fill 3
    refuses
    stops
    asks
    replays
    keeps
    guards
    fills_up
    rm -f lilyq-*
done

no_password_shown
done_testing
