#!/bin/bash
#
# lilyq dlq list with what management APIs of any version and size show.

. "${BASH_SOURCE[0]%/*}/lib.sh"

for name in plain limited unlimited young foreign gone; do
    cat <<INI
[queue:$name]
exchange_name = x
routing_key = $name
queue_type = quorum
retention.main_max_messages = 10
retention.main_max_bytes = 1000B
retention.retry_bucket_max_messages = 10
retention.retry_bucket_max_bytes = 1000B
retention.dead_letter_max_messages = 400
retention.dead_letter_max_bytes = 1000B
INI
done >lilyq.ini
export LILYQ_PASSWORD=$password

list() {
    run "$lilyq" dlq list --username someone \
        --management-url "http://127.0.0.1:$port" "$@"
}

cat >statistics-1 <<'JSON'
{"page_count":2,"items":[
{"name":"plain.dlq.v2","type":"quorum","arguments":{"x-delivery-limit":30},
 "effective_policy_definition":{"delivery-limit":7},"messages_ready":77,
 "messages_unacknowledged":1,"message_bytes":1000,"consumers":1},
{"name":"limited.dlq.v2","type":"quorum","arguments":{},"delivery_limit":20,
 "messages_ready":3,"messages_unacknowledged":0,"message_bytes":9,"consumers":0},
{"name":"not.ours.dlq.v2","type":"quorum","messages_ready":99}]}
JSON
cat >statistics-2 <<'JSON'
{"page_count":2,"items":[
{"name":"unlimited.dlq.v2","type":"quorum","arguments":{},"delivery_limit":-1,
 "messages_ready":0,"messages_unacknowledged":0,"message_bytes":0,"consumers":0},
{"name":"young.dlq.v2","type":"quorum","arguments":{}},
{"name":"foreign.dlq.v2","type":"classic","arguments":{},
 "effective_policy_definition":{},"messages_ready":0,
 "messages_unacknowledged":0,"message_bytes":0,"consumers":0}]}
JSON
cat >totals-1 <<'JSON'
{"page_count":1,"items":[
 {"name":"plain.dlq.v2","messages":4,"messages_ready":3,"messages_unacknowledged":1},
 {"name":"limited.dlq.v2","messages":3,"messages_ready":3,"messages_unacknowledged":0},
 {"name":"unlimited.dlq.v2","messages":0,"messages_ready":0,"messages_unacknowledged":0},
 {"name":"foreign.dlq.v2","messages":0,"messages_ready":0,"messages_unacknowledged":0},
 {"name":"young.dlq.v2","messages":2,"messages_ready":2,"messages_unacknowledged":0}]}
JSON

peer pages
list
exits 0 'queues are read from all pages'
is "$out" "QUEUE      TYPE    READY  UNACKED  BYTES    %  LIMIT  CONSUMERS  NOTE
plain      quorum      3        1   1000  100      7          1  full: the broker refuses more messages
limited    quorum      3        0      9   <1     20          0
unlimited  quorum      0        0      0    0   none          0
young      quorum      2        0      -   <1      -          -
foreign    quorum      0        0      0    0      -          0  is a classic queue
gone       quorum      -        -      -    -      -          -  missing: run 'lilyq apply'" \
    'and each has what is known of it'
is "$err" "lilyq: the count of 0 for 1 queue is some seconds old: quorum queues and streams report at intervals
lilyq: 9 messages in 5 dead-letter queues of http://127.0.0.1:$port vhost '/'; 1 missing
lilyq: this list covers entries only; '--all-queues' finds every dead-letter queue" \
    'and they are summed up'
is "$(grep -c '^GET ' requests)" 3 \
    'the counts come from the totals, in one request more'
list --fail-above 3
exits 3 'a letter that somebody holds counts for the alarm'

list -o json
cp "$out_file" list.json
for edit in del\(.vhost\) '.queues[0].extra = 1' '.queues[1].ready = -1' \
    '.queues[2].delivery_limit = "no"' '.queues[3].bytes = "9"'; do
    jq "$edit" list.json >wrong.json
    run "$root/tests/lib/check_plans" "$lilyq" \
        "$root/man/schema/lilyq-dlq-list.schema.json" wrong.json
    has "$err" 'wrong.json: ' "the schema refuses a document after $edit"
done
run "$root/tests/lib/check_plans" "$lilyq" \
    "$root/man/schema/lilyq-dlq-list.schema.json" list.json
exits 0 'and takes what is printed'

sed -i 's/"young.dlq.v2"/"other"/' totals-1
list -o prometheus
exits 1 'a queue without a number is a failure'
has "$err" 'lilyq: at least 7 messages in 5' 'which makes the sum a lower bound'
is "$(tail -n 1 <<<"$err")" \
    "lilyq: http://127.0.0.1:$port does not say how many messages are in 1 dead-letter queue" \
    'and told'
is "$(grep '^lilyq_dead_letters{' <<<"$out" | sed 's/.*dead_letter_queue=//')" \
    '"plain.dlq.v2"} 3
"limited.dlq.v2"} 3
"unlimited.dlq.v2"} 0
"foreign.dlq.v2"} 0' 'and has no sample'
list --fail-above 3 -q
exits 3 'but an alarm goes first'
list --only young
has "$err" 'lilyq: an unknown number of messages in 1' 'an unknown sum is not 0'

sed -i 's/"young.dlq.v2","type":"quorum"/"young.dlq.v2","type":"stream","messages":10/' statistics-2
list --only young -o json
is "$status $(jq '.queues[0].ready' <<<"$out")" '0 10' 'a stream is counted by its statistics'

reserve_port
list --only unlimited --url "amqp://127.0.0.1:$closed_port"
like "$status $err" '^0 lilyq: the count of 0 for 1 queue is some seconds old' \
    'a 0 that AMQP cannot confirm is no failure'

while IFS='|' read -r document text name; do
    echo "$document" >statistics-1
    list
    exits 1 "$name is a failure"
    is "$out" '' 'and nothing is listed'
    has "$err" "$text" 'but why'
    is "$(tail -n 1 <<<"$err")" 'lilyq: nothing listed' 'at last'
done <<'CASES'
[]|document must have 'items'|another document
{"items":{},"page_count":1}|items: must be an array, not an object|a page without a list
{"items":[]}|document must have 'page_count'|a page without its number
{"items":[|']' expected near end of file|half a page
CASES
end_peer

peer login
list
exits 1 'a refusal is a failure'
has "$err" 'access is refused' 'and is told'
end_peer

done_testing
