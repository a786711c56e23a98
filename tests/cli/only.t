#!/bin/bash
#
# --only: some entries of a file alone.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

{
    echo '[defaults]'
    printf 'retention.%s = 10000000\n' {main,retry_bucket,dead_letter}_max_{messages,bytes}
    echo 'queue_type = quorum'
    for queue in orders.created orders.paid 'odd, name'; do
        [[ $queue != *,* ]] || echo '# lilyq:ignore LQ044 the comma is part of the name'
        printf '[queue:%s]\nexchange_name = orders\nrouting_key = %s\n' "$queue" "$queue"
    done
} >lilyq.ini

run "$lilyq" plan -o tree --only 'odd, name' --only orders.created
exits 0 'plans the entries that are named'
is "$out" 'orders.created
  -> orders.dlx.v2
     -> orders.created.dlq.v2
odd, name
  -> orders.dlx.v2
     -> odd, name.dlq.v2' 'in the order of the file, commas and all'
is "$err" '' 'without a message'
run "$lilyq" plan --only order.paid --only nonesuch
exits 2 'refuses names that no entry has'
is "$out" '' 'and prints nothing'
is "$err" "lilyq: no entry is named 'order.paid'; did you mean 'orders.paid'?
lilyq: no entry is named 'nonesuch'" 'and says what was meant'

"$lilyq" plan -q -o definitions --policies --broker-version 4.2 >all.json
run "$lilyq" plan -o definitions --policies --broker-version 4.2 --only orders.paid
is "$(jq -c .policies "$out_file")" \
    "$(jq -c '.policies | map(select(.name | endswith(":orders.paid")))' all.json)" \
    'policies are those of the entry'
is "$(jq -c '[.queues[].name]' "$out_file")" '["orders.paid","orders.paid.dlq.v2"]' \
    'and queues those of the entry'

# A broker that lacks the queues of two entries, and the exchange that they share.
jq '.policies = [] | .exchanges |= map(select(.name != "orders")) |
    .queues |= map(select(.name | startswith("orders") | not))' all.json >live.json
run "$lilyq" diff --definitions live.json --only orders.paid
exits 3 'compares the entry'
like "$out" "^orders.paid
  \+ exchange 'orders'
  \+ entry 'orders.paid' \(2 queues\)
" 'with the exchange that it shares'
hasnt "$out" created 'and without the others'
has "$err" 'lilyq: not compared: 2 other entries' 'which it says'
has "$err" "lilyq apply --only orders.paid" 'names the command for this entry'
jq '.rabbitmq_version = "4.2.5" | .queues |= map(select(.name != "orders.created"))' \
    all.json >live.json
run "$lilyq" diff --policies --definitions live.json --only orders.paid -o json
exits 0 'others may differ'
is "$(jq -c '[.findings[] | select(.kind != "unverified")]' "$out_file")" '[]' \
    'and what they have is not unexpected'
jq '(.queues[] | select(.name == "orders.paid").arguments["x-max-length"]) = 7' \
    all.json >live.json
run "$lilyq" diff --definitions live.json --only orders.paid
has "$err" "lilyq sync --only orders.paid" 'also for a queue that must be replaced'

run "$lilyq" lint --only orders.paid -o json
is "$(jq -c '[.findings[].queue] | unique' "$out_file")" '["orders.paid"]' \
    'judges the entry'
has "$err" 'lilyq: not checked: 2 other entries' 'and says that others are left out'

done_testing
