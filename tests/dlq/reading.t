#!/bin/bash
#
# Reading a quorum queue keeps its messages and their order, or says what to run.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/messages.sh
. "$here/messages.sh"

# Runs the last line of the previous command's errors.
follow_advice() {
    PATH=${lilyq%/*}:$PATH run sh -c "${err##*$'\n'}"
}

# read_often QUEUE TIMES ARGUMENT...: prints each distinct result once
read_often() {
    for _ in $(seq "$2"); do
        dlq show -m "$1" -o json --body "${@:3}"
        echo "$status $(jq -c '[.letters[].message.body | tonumber]' <<<"$out")"
    done | sort -u
}

# with_source QUEUE: declares "QUEUE.in", which dead-letters there at a limit of 3
with_source() {
    new_queue "$1.in" quorum "\"x-delivery-limit\":3,\"x-dead-letter-exchange\":\"\",
        \"x-dead-letter-routing-key\":\"$1\""
}

# hold_all QUEUE: holds its messages until `requeue_all` sets $status and $err
hold_all() {
    coproc holder {
        "$build/tests/broker/hold" -q -m "$management" "$url" "$1" 0 2>hold.err
    }
    holder_pid=$!
    grep -qm 1 ^held <&"${holder[0]}"
}

requeue_all() {
    echo >&"${holder[1]}"
    wait "$holder_pid"
    status=$?
    err=$(<hold.err)
}

rescue_files() {
    find . -name 'lilyq-rescue-*'
}

new_vhost
new_queue plain quorum
dlq show -m plain
exits 0 'an empty queue is read by its name, without an entry file'
messages put plain 60
is "$(read_often plain 23 --limit 3)" '0 [0,1,2]' 'a default queue is read without a flag'
dlq export -m plain
if at_least 4.0 && ! at_least 4.3; then
    is "$(grep -c 'counts as a delivery for 60 messages' <<<"$err")" 1 'one line has the cost'
fi
odd=$(jq -rs 'map(select(.message.body | tonumber % 2 == 1).digest) | join(",")' <<<"$out")
dlq discard -m plain --digest "${odd^^}" --expect 30
exits 2 'a command that changes the queue asks for --dlq'
follow_advice
exits 0 'and its advice works'
new_queue target classic
dlq replay -m --dlq plain --to-queue target --allow-no-consumer --limit 2 --expect 2
is "$(messages take plain 28)" "$(seq -s ' ' 4 2 58)" 'the others stay, in order'

messages put plain 60
dlq show -m plain
dlq replay -m --dlq plain --to-queue target --allow-no-consumer --limit 2 --expect 2 --rate 20/s
is "$(messages take plain 58)" "$(seq -s ' ' 2 59)" 'also when a replay watches the queue'
if at_least 4.0 && ! at_least 4.3; then
    is "$(grep -c 'counts as a delivery' <<<"$err")" 1 'which states the cost once'
fi

for limit in 1 3; do
    new_queue "low$limit" quorum "\"x-delivery-limit\":$limit"
    with_source "low$limit"
    messages poison "low$limit.in" 90 3
    messages await "low$limit" 90 >/dev/null
    is "$(read_often "low$limit" 3 --limit 2)" '0 [0,1]' "a limit of $limit shifts no selection"
    is "$(read_often "low$limit" 3 --limit 0)" "0 [$(seq -s , 0 89)]" 'nor any other message'
    dlq export -m "low$limit"
    before=$(jq .digest <<<"$out")
    read_often "low$limit" 3 >/dev/null
    dlq export -m "low$limit"
    is "$(jq .digest <<<"$out")" "$before" 'digests stay the same'
    dlq replay -m --dlq "low$limit" --allow-no-consumer --expect 90
    is "$status $(messages await "low$limit" 0)" '0 0' 'and a replay empties the queue'
done

for limit in 1 3; do
    new_queue "ranked$limit" quorum "\"x-delivery-limit\":$limit"
    for number in {0..11}; do
        api POST "exchanges/$vhost/amq.default/publish" "{\"routing_key\":\"ranked$limit\",
            \"payload\":\"$number\",\"payload_encoding\":\"string\",
            \"properties\":{\"priority\":$((number % 3 ? 0 : 9))}}" >/dev/null
    done
    messages await "ranked$limit" 12 >/dev/null
done
like "$(read_often ranked3 6 --limit 6)" '^0 \[[0-9,]+\]$' 'nor do priorities shift a selection'
is "$(read_often ranked1 3 --limit 6 | cut -d ' ' -f 1 | uniq)" 0 'or use up a limit of 1'

# without_disk ARGUMENT...: shows a queue while no file can grow
without_disk() {
    err=$(
        trap '' XFSZ
        ulimit -f 0
        "$lilyq" dlq show --url "$url" --management-url "$management" "$@" 2>&1
    )
}

if at_least 4.3; then
    api POST "exchanges/$vhost/amq.default/publish" '{"routing_key":"low3.in",
        "payload":"90","payload_encoding":"string","properties":{"priority":9}}' >/dev/null
    messages await low3.in 91 >/dev/null
    messages reject low3.in 4
    messages put low3 3
    messages await low3 4 >/dev/null
    is "$(read_often low3 2)" '0 [90,0,1,2]' 'a copy that overtakes is not shown as well'

    new_queue full quorum '"x-delivery-limit":1,"x-max-length":5,"x-overflow":"reject-publish"'
    with_source full
    messages poison full.in 300 1 300000
    # the count that ends `poison` may miss its last requeue
    api POST "queues/$vhost/full.in/get" \
        '{"count":1,"ackmode":"reject_requeue_false","encoding":"auto"}' >/dev/null
    messages await full 300 >/dev/null
    without_disk full --limit 0
    is "$(messages await full 300)" 300 'a full disk and a full queue lose nothing'
else
    messages put low1 20 1000000
    without_disk low1
    has "$err" 'cannot write a rescue file' 'a read that counts needs its rescue file'
    for _ in 1 2 3; do
        without_disk low1 --spend-delivery
    done
    is "$(messages await low1 20)" 20 'but a full disk does not prevent copies'
fi

new_queue single quorum '"x-single-active-consumer":true,"x-delivery-limit":3'
messages put single 5
is "$(read_often single 5 --limit 2)" '0 [0,1]' 'a queue with a single active consumer is read'

if ! at_least 4.0; then
    new_queue negative quorum '"x-delivery-limit":-1'
    messages put negative 5
    dlq show -m negative --limit 2
    exits 4 'a limit of -1 is 0 here'
    follow_advice
    is "$status $(messages take negative 5)" '0 0 1 2 3 4' 'and the advice loses nothing'
fi

messages put plain 4
hold_all plain
exec {consuming}< <(messages consume plain 4)
read -r -u "$consuming"
requeue_all
is "$status $(cat <&"$consuming")" '0 0 1 2 3' 'another consumer causes no alarm'
is "$(rescue_files)" '' 'no read has left a file'

# Over AMQP alone, lilyq cannot see this limit.
api PUT "policies/$vhost/hidden" '{"pattern":"^hidden$","definition":{"delivery-limit":2}}'
new_queue hidden quorum
with_source hidden
exhaust_first() {
    messages poison hidden.in 3 4
    messages await hidden 3 >/dev/null
    at_least 4.3 || messages reject hidden 2
}
exhaust_first
mkdir 'rescue files'
LILYQ_RESCUE_DIR='rescue files' dlq show --spend-delivery hidden
exits 1 'a read fails if the limit is lower than it seems'
has "$err" '1 message did not come back' 'and counts the loss'
like "$(rescue_files)" '^\./rescue files/lilyq-rescue-.{6}$' 'one file stays'
follow_advice
is "$status $(messages take hidden 3)" '0 1 2 0' 'the advice restores that message alone'
exhaust_first
dlq discard --spend-delivery --dlq hidden --dry-run
exits 1 'a dry run fails likewise'
messages take hidden 2 >/dev/null
exhaust_first
dlq discard --spend-delivery --dlq hidden --dry-run --save-selection doomed
exits 1 'also one that was to save a selection'
ok 'which it does not' test ! -e doomed

if at_least 4.0; then
    name="it's (a) \$dlq"
    api PUT "policies/$vhost/bound" '{"pattern":"dlq","definition":{"max-length":9}}'
    new_queue "$name" quorum
    messages put "$name" 2
    allow "$BROKER_USER" '' '' '.*'
    dlq show "$name"
    like "$err" 'auto-delete.*may not publish copies' 'a refusal lists every obstacle'
    hasnt "$err" --spend-delivery 'and offers no read that this user could not undo'
    dlq show --spend-delivery "$name"
    exits 0 'though the option lifts them'
    dlq show -m "$name"
    eval "node_ctl $(sed -n 's/^  rabbitmqctl //p' <<<"$err")" >/dev/null
    deadline=$((SECONDS + patience))
    while dlq show -m "$name"; ((status == 4 && SECONDS < deadline)); do
        pause 0.2
    done
    exits 0 'the suggested policy lets a viewer read'
    is "$(api GET "policies/$vhost" | jq -c 'map(.name) | sort')" '["bound","hidden"]' \
        'and competes with no policy'
    allow "$BROKER_USER" '.*' '.*' '.*'
    new_queue none quorum '"x-delivery-limit":0'
    messages put none 1
    url=${url/@/:$BROKER_PASSWORD@} dlq discard --dlq none --expect 2
    has "$err" 'with the password in LILYQ_PASSWORD' 'a suggested command has no password'
fi

new_queue errors classic
for reason in 'order 17, id 3f9a' 'order 4711, id 77b0' 'code 5'; do
    api POST "exchanges/$vhost/amq.default/publish" "$(jq -n --arg reason "$reason" \
        '{routing_key: "errors", payload: "aüb", payload_encoding: "string", properties:
          {headers: {"x-exception-message": $reason, "x-original-exchange": "shop"}}}')" >/dev/null
done
dlq show errors --group-by reason -o json
is "$(jq -c '.groups | map(.key, .messages)' <<<"$out")" '["order <n>, id <n>",2,"code 5",1]' \
    'reasons that differ in ids are one group'
dlq show errors --reason 'order <n>, id <n>' --max-body 2 -o json
is "$(jq -c '[.truncated, (.letters[] | .message.body, .body_truncated)]' <<<"$out")" \
    '[false,"a",true,"a",true]' 'its key selects it, and bodies are cut between characters'
dlq show errors --limit 1 --max-body 4 -o json
is "$(jq -c '[.truncated, .letters[].body_truncated]' <<<"$out")" '[true,false]' \
    'a list that is cut says so'
ok 'as its schema allows' /usr/bin/python3 -m jsonschema -i "$out_file" \
    "$root/man/schema/lilyq-dlq-show.schema.json"
dlq show errors --digest abc
exits 2 'a part of a digest is refused'

no_password_shown
done_testing
