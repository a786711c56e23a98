#!/bin/bash
#
# Before 4.0, x-death gets an entry for each bucket that a message waits in, and
# outgrows what the framework takes in a header. From 4.0 it starts anew each time.

. "${BASH_SOURCE[0]%/*}/lib.sh"

name=$(printf 'q%.0s' {1..170})
exchange=$(printf 'e%.0s' {1..170})
new_vhost
deploy "[queue:$name]" "exchange_name = $exchange" 'routing_key = k' \
    'retry_attempts = 14' 'retry_backoff_millis = 100' \
    'max_retry_backoff_millis = 900000'
policy '\.retry\.' '{"message-ttl": 50}' # nobody waits for half an hour
run "$lilyq" lint --broker-version 3.10 lilyq.ini
want=$(sed -nE 's/.*LQ043.* grows to ([0-9]+) bytes.*/\1/p' "$out_file")
isnt "$want" '' 'lint finds it'

sends '1 acked, 0 nacked, 0 returned' 'a message is published' "$exchange" k 1
for ((i = 0; i < 14; i++)); do
    messages retry "$name" "$exchange.retry.v2" "$name.retry.$((100 << i))ms"
done >handed
is "$(sort handed | uniq -c | xargs)" '14 acked' 'and waits in each bucket'
read -r entries bytes <<<"$(messages history "$name")"
if at_least 4.0; then
    is "$entries" 1 'only the last is in its x-death'
else
    is "$entries $bytes" "14 $want" 'each is in its x-death, of the size that lint says'
fi
evidence "after 14 buckets, x-death has $entries entries and $bytes bytes"
done_testing
