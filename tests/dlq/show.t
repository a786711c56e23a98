#!/bin/bash
#
# lilyq dlq show tells what dead letters say of themselves.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

management=http://127.0.0.1:$BROKER_API_PORT
{
    queue orders.created
    queue orders.paid 'queue_type = quorum'
} >lilyq.ini

# show ARGUMENT...: through the management API with -m first
show() {
    local api=()
    [[ $1 != -m ]] || { api=(--management-url "$management") && shift; }
    run "$lilyq" dlq show --url "$url" "${api[@]}" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

# ids ARGUMENT...: the numbers of the letters that are shown
ids() {
    show -m orders.created --limit 0 -o json "$@"
    jq -r '.letters[].event_id[-3:] | tonumber? // .' <<<"$out" | paste -sd ' '
}

new_vhost
show orders.created
exits 4 'a queue that is missing has no letters'
is "$err" "lilyq: the broker has no queue 'orders.created.dlq.v2': 'lilyq apply' declares it" \
    'and is missed'
apply -q --no-policies # so the quorum queue has the broker's default delivery limit
show orders.created
exits 0 'an empty queue is no failure'
has "$err" "no messages in queue 'orders.created.dlq.v2'" 'and has none'

# shellcheck disable=SC2016 # jq's
letters 0 30 '
    if $i == 1 then .message.properties.timestamp = 1700000000
    elif $i == 2 then .message.properties.headers |= map(select(.name != "x-lily-event-id"))
    elif $i == 3 then .message.body = "{\"order\": 3,\n \"to\": \"\u001b[2JKöln\"}"
    elif $i == 4 then .message.body = {base64: "AP/+"}
    elif $i == 5 then .message.properties.headers += [{name: "x-lilyq-replay-count", type: "int32", value: 2}]
    else . end' | put orders.created
show orders.created --limit 6 --body
exits 0 'letters are shown'
is "$(sed -E 's/~[0-9]+ d/~ d/; s/ +/ /g' <<<"$out")" '# EVENT ID AGE REASON ATTEMPT VERSION/KIND SIZE REPLAYS VERDICT
1 5ac1e9a0-0000-4000-8000-000000000000 unknown CARD_DECLINED 4 1/order-created 11 - would be admitted
 {"order":0}
2 5ac1e9a0-0000-4000-8000-000000000001 ~ d OUT_OF_STOCK 4 1/order-created 11 - would be admitted
 {"order":1}
3 - unknown CARD_DECLINED 4 1/order-created 11 - refused by Lily: x-lily-event-id is missing
 {"order":2}
4 5ac1e9a0-0000-4000-8000-000000000003 unknown OUT_OF_STOCK 4 1/order-created 32 - would be admitted
 {"order": 3,
 "to": "\x1b[2JKöln"}
5 5ac1e9a0-0000-4000-8000-000000000004 unknown CARD_DECLINED 4 1/order-created 3 - would be admitted
 hex 00 ff fe
6 5ac1e9a0-0000-4000-8000-000000000005 unknown OUT_OF_STOCK 4 1/order-created 11 2 would be admitted
 {"order":5}' 'with all that they say'
is "$err" "lilyq: 6 of 30 messages in queue 'orders.created.dlq.v2' of 127.0.0.1:$BROKER_PORT vhost '$vhost'; 1 would be refused again by a Lily consumer" \
    'and how many there are'
show orders.created
is "$(grep -c admitted <<<"$out") $(grep -c refused <<<"$out")" '19 1' 'twenty are shown'
is "$(wc -l <<<"$out")" 21 'in a pipe, each on one line'
show orders.created --limit 0
is "$(grep -c order-created <<<"$out")" 30 'unless more are wanted'
for bodies in '' -w; do
    # shellcheck disable=SC2086 # none or one word
    "$build/tests/broker/look" $bodies "$url" orders.created >"table$bodies" 2>"problems$bodies"
    ok "the table needs no bodies ${bodies:-(kept)}" cmp "$out_file" "table$bodies"
done
is "$(cat problems problems-w)" "$(yes 'the bodies of the messages were not kept' | head -n 4)" \
    'anything else does, and says so'

is "$(ids --code OUT_OF_STOCK --match /order=7)" 7 'conditions choose among them'
is "$(ids --before 2024-01-01)" 1 'by what is known of their age'
show orders.created --before 2024-01-01 -o json
has "$err" "'--before' selected 1 message that may have failed later" 'which may be only a bound'
is "$(jq '.letters[0].died_at_or_later' <<<"$out")" true 'as JSON says too'
show orders.created --after 1h
has "$err" "'--after' left out 1 message that may have failed since then" 'on either side'
show orders.created --code OUT_OF_STOCK --after 1h
has "$err" "lilyq: left out 14 messages of unknown age; '--include-undated' includes them" \
    'and the others are counted'
is "$(ids --min-attempt 5)" '' 'perhaps none'
show -m orders.created -o json --body
cp "$out_file" document.json
run python3 -m jsonschema -i document.json "$root/man/schema/lilyq-dlq-show.schema.json"
exits 0 'the document is as its schema says'
is "$(jq -r '.letters[5].message.properties.headers[] |
    select(.name == "x-retry-count") | "\(.type) \(.value)"' document.json)" \
    'int32 3' 'and has headers with their types'

"$build/tests/broker/carry" "$url" watch orders.created.dlq.v2 60 >watch.out &
holder=$!
wait_until 'a message is held' grep -qs held watch.out
show orders.created
has "$err" "somebody consumes queue 'orders.created.dlq.v2': the messages that they hold are left out" \
    'a letter may be in the hands of another program'
kill $holder
wait $holder 2>/dev/null

# A message that the broker dead-letters itself.
declare_queue short '{"durable":true,"arguments":{"x-message-ttl":1,"x-dead-letter-exchange":"orders.dlx.v2","x-dead-letter-routing-key":"orders.paid"}}'
letters 7 1 '.message.properties.headers |= .[:3]' |
    "$build/tests/broker/letters" "$url" put '' short
for ((tries = 0; tries < patience * 10; tries++)); do
    show -m --spend-delivery orders.paid
    [[ $out != *order-created* ]] || break
    pause 0.1
done
like "$out" '0007 +[0-9.]+ m?s  ' 'a death that the broker dates has an age'

show -m orders.paid
exits 0 'a look into a quorum queue needs no flag'

show orders.creatd
exits 2 'an entry must exist'
show orders.created.dlq.v2
has "$err" "did you mean 'orders.created'?" 'and is named by its main queue'
show orders.created --before yesterday
exits 2 'a time must be one'

no_password_shown
done_testing
