#!/bin/bash
#
# lilyq rehearse passes on a broker that leaves the topology alone. It fails
# where policies and bindings change what becomes of messages, and names them.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
reserve_port

# A virtual host that is new may take long to answer on a busy machine.
api_options=(--management-url "http://127.0.0.1:$BROKER_API_PORT"
    --connect-timeout "$patience")

rehearse() {
    run "$lilyq" rehearse --url "$url" --scale 0.1 \
        "${api_options[@]}" "$@"
    cat "$out_file" "$err_file" >>"$seen"
}

scratches() {
    api GET vhosts | jq -r '.[].name | select(startswith("lilyq-rehearse-"))'
}

set_policy() {
    api PUT "$1/$vhost/$2" \
        "$(jq -n --arg pattern "$3" --argjson definition "$4" \
            --arg to "${5:-queues}" '$ARGS.named | .["apply-to"] = .to | del(.to)')"
}

# fails WHAT LINE...: a rehearsal of the file WHAT.ini fails with these lines.
fails() {
    local line
    rehearse "$1.ini"
    exits 3 "$2"
    for line in "${@:3}"; do
        has "$out" "$line" "and says: $line"
    done
}

queue orders 'retry_attempts = 3' >classic.ini
queue orders 'retry_attempts = 3' 'queue_type = quorum' >quorum.ini
{
    queue orders 'retry_attempts = 2' 'retry_backoff_millis = 200' \
        'retry_jitter_ratio = 0.2' 'auto_delete = true' 'message_ttl_ms = 1'
    queue once 'topology_ownership = external' 'dead_letter_exchange = dead' \
        'dead_letter_routing_key = dead' 'single_active_consumer = true' |
        sed 's/^exchange_name.*/exchange_name = others/'
} >mixed.ini

new_vhost
for kind in classic quorum mixed; do
    rehearse "$kind.ini"
    exits 0 "a $kind topology passes"
    has "$out" 'ok    orders: ' 'and each entry has its line'
    like "$err" "retry buckets in virtual host 'lilyq-rehearse-.*', for at least .* with delays scaled by 0.1" \
        'and it says where it takes place, and how'
done
is "$(api GET "queues/$vhost" | jq length)" 0 'the real virtual host is only read'
is "$(scratches)" '' 'and no other is left'

rehearse -o json classic.ini
cp "$out_file" rehearsal.json
run /usr/bin/python3 -m jsonschema -i rehearsal.json \
    "$root/man/schema/lilyq-rehearsal.schema.json"
exits 0 'the report is as its schema says'
is "$(jq -c '.cases | map(.delay_millis)' rehearsal.json)" '[null,1000,2000,4000,null]' \
    'and has a case for each bucket, the main queue and dead letters'
is "$(jq -c '[.cases[] | .rehearsed_millis // empty]' rehearsal.json)" '[1000,1100,1300]' \
    'with the delay as it was scaled'
is "$(jq '[.cases[] | select(.role == "retry_bucket") |
    .took_millis >= .rehearsed_millis - 2] | all' rehearsal.json)" true \
    'no message was back before'

# Scaled, the policy gives 1900 ms in place of 4900 ms: early even on a busy machine.
queue orders 'retry_attempts = 3' 'retry_backoff_millis = 10000' >slow.ini
set_policy policies short '40000ms$' '{"message-ttl":10000}'
fails slow 'a policy that shortens a delay is found' \
    'retry after 40000 ms: a message came back after ' \
    "cause: queue 'orders.retry.v2.40000ms': message-ttl is 10000 by policy 'short', plan says 40000"
like "$out" 'came back after [1-4][0-9]{3} ms' 'with the scaled delay of the policy'
hasnt "$out" 'retry after 20000 ms' 'and no other bucket fails'
rehearse -o junit slow.ini
exits 3 'a JUnit report tells the same'
has "$out" 'tests="5" failures="1"' 'with a test for each case'
has "$out" 'name="orders: retry after 40000 ms"' 'and the name of what failed'
api DELETE "policies/$vhost/short"

set_policy operator-policies limit '4000ms$' '{"message-ttl":2000}'
fails classic 'an operator policy is found, too' "by operator policy 'limit'"
api DELETE "operator-policies/$vhost/limit"

set_policy policies drop orders '{"overflow":"drop-head"}'
rehearse classic.ini
exits 0 'classic queues do not care for a policy with drop-head'
fails quorum 'but quorum queues do' \
    "main queue: full queue 'orders' takes new messages instead of refusing them, and drops others" \
    "retry after 1000 ms: full queue 'orders.retry.v2.1000ms' takes new messages" \
    "dead letters: full queue 'orders.dlq.v2' takes new messages" \
    "cause: queue 'orders.retry.v2.1000ms': overflow is 'drop-head' by policy 'drop', plan says 'reject-publish'"
hasnt "$err" 'apply will refuse policy' "as lilyq's policies repeat that one"
rehearse quorum.ini --priority 1 --dlq-retention 7d
exits 0 'unless they displace it'
api DELETE "policies/$vhost/drop"

set_policy policies single '4000ms$' '{"max-length":100000}'
rehearse quorum.ini
has "$err" 'apply will refuse policy' "lilyq's policies cannot repeat one for a single bucket"
api DELETE "policies/$vhost/single"

set_policy policies gone orders '{"expires":600000}'
fails classic 'a policy that deletes queues later is found' \
    'nothing was lost so far, but will be in the long run' \
    "expires is 600000 (10 min) by policy 'gone'"
api DELETE "policies/$vhost/gone"

declare_exchange orders '{"type":"direct","durable":true}'
declare_queue audit '{"durable":true}'
api POST "bindings/$vhost/e/orders/q/audit" '{"routing_key":"others"}'
rehearse classic.ini
exits 0 'bindings with other keys are business as usual'
api POST "bindings/$vhost/e/orders/q/audit" '{"routing_key":"orders"}'
fails classic 'a binding that gets each retry is found' \
    "retry after 1000 ms: queue 'audit' gets a message that is retried, too" \
    "cause: binding from exchange 'orders' to queue 'audit' with key 'orders'"
"$lilyq" rehearse --url "$url" -q --scale 0.1 --definitions <(api GET "definitions/$vhost") \
    "${api_options[@]}" --vhost "$vhost" classic.ini \
    >out.txt 2>&1
is "$?" 3 'it is found in exported definitions, too'
has "$(<out.txt)" "to queue 'audit' with key 'orders'" 'and named'

new_vhost
declare_exchange lost '{"type":"fanout","durable":true}'
declare_queue lost '{"durable":true}'
api POST "bindings/$vhost/e/lost/q/lost" '{}'
set_policy policies alternate 'orders.retry' '{"alternate-exchange":"lost"}' exchanges
fails classic 'an alternate exchange is found' \
    "exchange 'orders.retry.v2' does not return a message that no queue wants" \
    "cause: exchange 'orders.retry.v2': alternate-exchange is 'lost' by policy 'alternate'"
api DELETE "policies/$vhost/alternate"
declare_exchange orders \
    '{"type":"direct","durable":true,"arguments":{"alternate-exchange":"lost"}}'
fails classic 'even when it is an argument' \
    "exchange 'orders' does not return a message that no queue wants" \
    "cause: exchange 'orders': alternate-exchange is 'lost', plan does not set it"

# in a virtual host that is there
used=$vhost
new_vhost
run "$lilyq" rehearse --url "$url" --scale 0.1 --scratch-vhost "$used" \
    "${api_options[@]}" classic.ini
exits 1 'a virtual host must be empty'
has "$err" "virtual host '$used' must be empty, but has queues, exchanges or policies" \
    'and it says so'
definitions before
set_policy policies harmless orders '{"max-length":1000000}'
rehearse --scratch-vhost "$vhost" classic.ini
exits 1 'even of policies'
real=$vhost
new_vhost
run "$lilyq" rehearse --url "${url%/*}/$real" --scale 0.1 --scratch-vhost "$vhost" \
    "${api_options[@]}" classic.ini
exits 0 'an empty one will do'
has "$err" "retry buckets in virtual host '$vhost'" 'instead of one that it makes'
definitions after
is "$(<after)" "$(<before)" 'and is left empty'
is "$(api GET "policies/$vhost")" '[]' 'without policies'

new_vhost
new_user visitor '.*' '.*' '.*'
LILYQ_PASSWORD=$user_password run "$lilyq" rehearse --url "$user_url" \
    "${api_options[@]}" classic.ini
exits 1 'it needs an administrator'
like "$err" 'access is refused|Not_Authorized|not management user' 'and says so'

run "$lilyq" rehearse --url "amqp://$BROKER_USER@$closed/$vhost" \
    "${api_options[@]}" classic.ini
exits 1 'it needs AMQP, too'
is "$(scratches)" '' 'and leaves no virtual host behind without it'

# Whether a message waits for the longest delay.
is_under_way() {
    totals "$(scratches)" |
        jq -e 'any(.[]; (.name | endswith(".4000ms")) and .messages_ready > 0)' \
            &>/dev/null
}

# Starts a rehearsal, and returns in the middle of it.
begin() {
    setsid "$lilyq" rehearse --url "$url" \
        "${api_options[@]}" classic.ini \
        >out.txt 2>err.txt &
    pid=$!
    local -r deadline=$((SECONDS + patience))
    until { [[ -n $(scratches) ]] && is_under_way; } || has_ended "$pid"; do
        ((SECONDS < deadline)) || bail_out 'the rehearsal did not begin'
        pause 0.1
    done
}

begin
kill -s STOP "$pid"
sleep 6
kill -s CONT "$pid"
wait "$pid"
is "$?" 3 'a consumer that is held up gets messages too late'
like "$(<out.txt)" 'instead of 4000; at that time any message took [5-9][0-9]{3} ms, so the connection, the broker or this machine was held up' \
    'and that is named as the cause'

for signal in TERM HUP; do
    begin
    kill -s "$signal" "$pid"
    kill -s "$signal" "$pid"
    wait "$pid"
    is "$?" 1 "$signal ends a rehearsal"
    has "$(<err.txt)" 'lilyq: interrupted, nothing rehearsed' 'and it says so'
    is "$(scratches)" '' 'and its virtual host is deleted'
done

no_password_shown
done_testing
