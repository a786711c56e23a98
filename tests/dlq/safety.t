#!/bin/bash
#
# Odd messages, edited files and failing reads cost no message.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/messages.sh
. "$here/messages.sh"

dead=orders.dlq.v2

# policy NAME PATTERN DEFINITION
policy() {
    api PUT "policies/$vhost/$1" "{\"pattern\":\"$2\",\"priority\":9,\"definition\":$3}"
}

# show_cut: a read whose connection ends in the third message of 20 kB
show_cut() {
    url=${url/:$BROKER_PORT/:$peer_port} dlq show -m orders "$@"
}

begin classic
messages put orders 1 0 130850
messages dead-letter orders
is "$(messages await $dead 1)" 1 'x-death takes a header over frame_max'
dlq export orders
is "$(jq '.message.properties.headers[] | select(.name == "trace").value | length' \
    <<<"$out")" 130850 'the message is read whole'
dlq discard --expect 1 --journal large.jsonl orders
has "$err" 'headers too large to be published again' 'a discard warns of the way back'
dlq restore --expect 1 large.jsonl
exits 4 'which is refused before it begins'

messages put $dead 3
dlq export --output-file clean.jsonl orders
messages take $dead 3 >/dev/null
printf '\357\273\277\n%s' "$(sed 's/$/\r\n/' clean.jsonl)" >edited.jsonl
dlq restore --expect 3 edited.jsonl
is "$(messages take $dead 3)" '0 1 2' \
    'a byte order mark, blank lines, CRLF and no final newline change nothing'
messages put $dead 4
dlq export --output-file edited.jsonl orders
is "$(grep -c digest edited.jsonl)" 4 'an export adds to such a file'
dlq discard --expect 4 --journal discard.jsonl orders
printf %s "$(grep -v confirmed discard.jsonl)" >unended.jsonl
dlq restore --dry-run --expect 4 unended.jsonl
exits 3 'the last line of a journal counts without a newline'
head -c -9 clean.jsonl >cut.jsonl
dlq restore --dry-run --expect 2 cut.jsonl
has "$err" 'cut.jsonl:3: warning: the line is incomplete' 'half a line is named'
dlq restore --dry-run <(cat clean.jsonl)
exits 3 'a pipe is read'

jq -c 'del(.digest) | .message.properties.type = "amqp-1.0"' clean.jsonl >amqp10.jsonl
dlq restore --dry-run clean.jsonl
is "$(grep -c 'AMQP 1.0' <<<"$err")" 0 'ordinary messages get no warning about AMQP 1.0'
for command in 'restore amqp10.jsonl' 'replay -n --allow-no-consumer orders' 'discard orders'; do
    read -ra words <<<"$command"
    dlq "${words[@]}" --expect 3
    has "$err" '3 messages published over AMQP 1.0' "${words[0]} warns of fields that a copy lacks"
done

new_queue other classic
api POST "bindings/$vhost/e/orders.dlx.v2/q/other" '{"routing_key":"other"}'
jq -c 'del(.digest) | .message.properties.headers += [{name: ("CC", "BCC"),
    type: "array", value: [{type: "longstr", value: "other"}]}]' clean.jsonl >cc.jsonl
dlq restore --expect 3 cc.jsonl
exits 0 'messages with CC and BCC are restored'
is "$(messages await other 0)" 0 'to their own queue only'
dlq export orders
has "$out" x-lilyq-cc 'and keep CC under another name'

api DELETE "bindings/$vhost/e/orders/q/orders/orders"
api POST "bindings/$vhost/e/amq.fanout/q/other" '{}'
policy alternate '^orders$' '{"alternate-exchange":"amq.fanout"}'
dlq replay -m --expect 3 --allow-no-consumer orders
exits 4 'a replay into an alternate exchange is refused'
dlq replay --expect 3 --allow-no-consumer orders
is "$(messages await orders 3) $(messages await other 0)" '3 0' 'over AMQP alone, it is bypassed'

new_queue $dead.lilyq-migrate classic
messages put $dead.lilyq-migrate 2
for command in 'show orders' 'discard -m -n orders' 'list -v' 'list -m --fail-above 1'; do
    read -ra words <<<"$command"
    dlq "${words[@]}"
    has "$err" 'a migration is unfinished' "$command names an unfinished migration"
done
exits 3 'whose messages count'

begin quorum
policy limit '^orders' '{"delivery-limit":2}'
messages put $dead 5 20000
for _ in 1 2 3 4; do
    dlq show -m --spend-delivery orders
done
is "$(messages take $dead 5)" '0 1 2 3 4' 'repeated reads never reach the delivery limit'

messages put $dead 5 20000
run_relay "$BROKER_PORT" throttle 100000000 50000
show_cut --spend-delivery
exits 1 'a read fails'
has "$err" 'counts as a delivery for up to 5 messages' 'and says what that cost'
for _ in 1 2 3; do
    messages await $dead 5 >/dev/null
    show_cut
done
exits 4 'failing reads are refused before the limit'
is "$(messages take $dead 5 | wc -w)" 5 'all messages are still there'
rm -f lilyq-rescue-* # kept if the broker was slow to notice a cut

if ! at_least 4.3; then
    messages put orders 1 0 130850
    messages dead-letter orders
    messages await $dead 1 >/dev/null
    for _ in 1 2 3; do
        dlq show -m orders
    done
    is "$status $(messages await $dead 1)" '4 1' 'reads stop short of deleting what has no copy'
    api DELETE "queues/$vhost/$dead/contents"
    rm lilyq-at-limit-*
fi

# Leaves one message that the next requeue deletes.
exhaust() {
    if at_least 4.3; then
        messages put orders 1
        messages reject orders 3
    else
        messages put $dead 1
        messages reject $dead 2
    fi
    messages await $dead 1 >/dev/null
}

exhaust
dlq show -m --spend-delivery orders
has "$err" "republished 1 message to queue '$dead'" 'a message at the limit is copied'
is "$(messages take $dead 1)" 0 'and survives'
exhaust
transfer drain $dead missing
is "$(messages take $dead 1)" 0 'as it survives a failed drain'
is "$(find . -name 'lilyq-rescue-*')" '' 'no file is left'

exhaust
allow "$BROKER_USER" '.*' '' '.*'
dlq show -m --spend-delivery orders
exits 1 'without permission to publish, the read fails'
has "$err" '1 message did not come back' 'and says why'
allow "$BROKER_USER" '.*' '.*' '.*'
dlq restore --expect 1 --queue orders lilyq-rescue-*
is "$(messages await $dead 1)" 1 'the message comes back from its file'

if at_least 4.3; then
    messages take $dead 1 >/dev/null
    messages put orders 3
    messages reject orders 9
    messages await $dead 3 >/dev/null
    allow "$BROKER_USER" '.*' '' '.*'
    dlq show -m orders
    exits 4 'a user who cannot publish copies may not read'
    has "$err" "in the policy 'limit'" 'and is told what helps'
    for command in 'export orders' 'discard -n orders' "show --dlq $dead"; do
        read -ra words <<<"$command"
        dlq "${words[@]}"
        has "$err" 'may not publish copies' "nor with $command"
    done
    is "$(messages await $dead 3)" 3 'so all messages stay'
    allow "$BROKER_USER" '.*' '^amq.default$' '.*'
    dlq show -m orders
    exits 0 'permission for the default exchange is enough'
    allow "$BROKER_USER" '.*' '.*' '.*'
    is "$(messages take $dead 3)" '0 1 2' 'to keep them'
    exhaust
    allow "$BROKER_USER" '.*' '^orders' '.*'
    api POST "bindings/$vhost/e/amq.direct/q/$dead" '{"routing_key":"second"}'
    dlq show -m orders
    exits 0 'copies need no permission for the default exchange'
    has "$err" 'the copies took the route of the originals' 'a warning says which way they went'
    allow "$BROKER_USER" '.*' '.*' '.*'
fi

if at_least 4.0; then
    policy limit '^orders' '{"delivery-limit":-1,"consumer-timeout":300000}'
    dlq replay -m --dry-run --rate 6/h --allow-no-consumer orders
    has "$err" 'the consumer timeout is 5 minutes' 'a replay foresees the consumer timeout'
fi
if at_least 4.3; then
    deadline=$((SECONDS + patience))
    until [[ $(api GET "queues/$vhost/$dead") == *'"delivery_limit":"unlimited"'* ]]; do
        ((SECONDS < deadline)) || bail_out 'the queue does not report its new limit'
        pause 0.2
    done
    new_user viewer '' '' "^$dead\$"
    api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"management\"}"
    LILYQ_PASSWORD=$user_password run "$lilyq" dlq show orders --url "$user_url" \
        --management-url "http://$user@127.0.0.1:$BROKER_API_PORT"
    exits 0 'a viewer reads a queue whose limit is removed'
fi

begin classic
declare_queue brief '{"durable":true,"auto_delete":true}'
messages put brief 2
dlq show -m --dlq brief
has "$err" "queue 'brief' is auto-delete" 'an auto-delete queue is not read'
dlq export --spend-delivery --dlq brief
has "$err" "queue 'brief' is auto-delete" 'nor over AMQP alone'
allow "$BROKER_USER" '' '' '.*'
dlq show --dlq brief
has "$err" 'reading deletes an auto-delete queue' 'nor by a user who cannot find out'
allow "$BROKER_USER" '.*' '.*' '.*'
is "$(messages await brief 2)" 2 'so its messages stay'

declare_queue hasty '{"durable":true,"arguments":{"x-message-ttl":1000}}'
messages put $dead 3
dlq replay -m --expect 3 --allow-no-consumer --dlq $dead --to-queue hasty
has "$err" 'deletes messages after 1000 ms' 'messages are not replayed just to expire'
sed -i 's/main_max_messages.*/main_max_messages = 2/' lilyq.ini
api DELETE "queues/$vhost/orders"
apply -q
dlq replay -m --expect 3 --allow-no-consumer --continue --wait-for-room orders
has "$err" 'cannot wait for room' 'nor through buckets to a queue without room'

begin quorum
policy lossy '^orders' '{"overflow":"drop-head","max-length":3}'
messages put orders 2
messages put $dead 2
dlq export --spend-delivery --output-file two.jsonl orders
dlq replay -m --spend-delivery --expect 2 --allow-no-consumer --wait-for-room orders
has "$err" 'not for 2, and drops its oldest' 'a replay pushes out no other messages'
dlq restore -m --expect 2 two.jsonl
has "$err" 'not for 2, and drops its oldest' 'nor does a restore'

done_testing
