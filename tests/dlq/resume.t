#!/bin/bash
#
# A resumed run is done only if it could see each message that its journal left open.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"

# Starts a consumer that holds the first dead letter; sets $holder.
hold_first() {
    rm -f watch.out
    "$build/tests/broker/carry" "$url" watch orders.dlq.v2 "$patience" >watch.out &
    holder=$!
    at_exit "kill $holder 2>/dev/null"
    wait_until 'a message is held' grep -qs held watch.out
}

# A discard died before the broker had deleted its last messages. Another consumer
# holds the first of them, as that of the dead run does while a broker recovers.
resumes_a_discard() {
    fill 2
    dlq discard -m --expect 2 --journal whole.jsonl orders
    dlq restore --expect 2 whole.jsonl
    sed '/"intended"/q' whole.jsonl >cut.jsonl
    hold_first
    dlq discard -m -o json --resume cut.jsonl orders
    exits 5 "$type: a resumed discard is not done while a consumer holds a message of it"
    is "$(jq -c '[.ending, .letters.done]' <<<"$out")" '["partly",1]' 'it deletes the others'
    has "$err" "1 message of this run may still be in queue 'orders.dlq.v2'" 'and says what is left'
    if [[ $type == classic ]]; then
        dlq discard --resume cut.jsonl orders
        exits 4 'a queue without ready messages does not count as empty'
    fi
    kill "$holder"
    wait "$holder"
    dlq discard -m --resume cut.jsonl orders
    exits 0 'without the consumer, the same command finishes it'
    is "$(numbers orders.dlq.v2)" '' 'and no message is left'

    sed '/"intended"/,$d' whole.jsonl >cut.jsonl
    fill 2 7
    dlq discard -m --resume cut.jsonl orders
    has "$err" '2 messages of the journal not found in orders.dlq.v2' \
        'messages that somebody else has taken are counted'
    dlq discard -m --expect 2 orders
    rm -f lilyq-* whole.jsonl cut.jsonl
}

# A replay died before it had published anything.
resumes_a_replay() {
    local -r replay=(replay -m --allow-no-consumer orders)
    fill 2
    dlq export -m orders --output-file export.jsonl
    dlq "${replay[@]}" --no-copy --expect 2 --journal whole.jsonl
    api DELETE "queues/$vhost/orders/contents"
    dlq restore --expect 2 export.jsonl
    sed '/"intended"/,$d' whole.jsonl >cut.jsonl
    hold_first
    dlq "${replay[@]}" --no-copy --resume cut.jsonl
    exits 5 "$type: nor is a resumed replay"
    kill "$holder"
    wait "$holder"
    dlq "${replay[@]}" --no-copy --resume cut.jsonl
    exits 0 'which also finishes without the consumer'
    is "$(numbers orders)/$(numbers orders.dlq.v2)" '2 1/' 'and has replayed each message once'
    rm -f lilyq-* ./*.jsonl
}

# Replays that died have left more messages in the queue than their journal lists.
resumes_into_a_backlog() {
    local -r replay=(replay --spend-delivery --allow-no-consumer --no-copy orders)
    fill 2
    dlq export -m orders --output-file export.jsonl
    dlq "${replay[@]}" --expect 2 --journal whole.jsonl
    dlq restore --expect 2 export.jsonl
    sed '/"intended"/q' whole.jsonl >cut.jsonl
    dlq replay -m --allow-no-consumer --no-copy --expect 2 orders
    dlq restore --expect 2 export.jsonl
    dlq "${replay[@]}" --resume cut.jsonl
    exits 0 "$type: a replay is resumed without the API, although the queue has a backlog"
    is "$(numbers orders.dlq.v2)" '' 'and no message is left'
}

begin classic
resumes_a_discard
resumes_a_replay
begin quorum
resumes_a_discard
resumes_into_a_backlog

no_password_shown
done_testing
