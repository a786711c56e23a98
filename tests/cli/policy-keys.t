#!/bin/bash
#
# The keys of [broker] that stand for the options about policies.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

"$lilyq" init | sed '/^retry_attempts/a queue_type = quorum' >plain.ini
printf '%s\n' 'policies = yes' 'policy_name = shop' 'policy_priority = 7' 'dlq-retention = 1d12h' \
    'dlq_delivery_limit = 50' 'broker_version = 4.2' '[broker:qa]' 'dlq_retention = "1h" # short' |
    cat plain.ini - >lilyq.ini
options=(--policy-name shop --priority 7 --dlq-retention 36h --dlq-delivery-limit 50 --broker-version 4.2)

for command in policies 'plan -o definitions --policies'; do
    read -ra words <<<"$command"
    "$lilyq" "${words[@]}" -q "${options[@]}" plain.ini >wanted.json
    run "$lilyq" "${words[@]}"
    exits 0 "$command takes the keys"
    same "$out_file" wanted.json 'which mean what the options do'
done
jq '.rabbit_version = "4.2.0"' wanted.json >held.json
run "$lilyq" diff --definitions held.json
exits 0 'diff takes them too'
run "$lilyq" diff --definitions held.json --env qa
exits 3 "an environment's key comes first"
run "$lilyq" diff --definitions held.json --env qa --dlq-retention 36h
exits 0 'and an option before that'

sed -i 's/1d12h/604800/; s/= 4.2/= new/' lilyq.ini
run "$lilyq" policies
like "$status $out$err" "^2 lilyq: lilyq.ini:[0-9]+: .*'dlq_retention' must .*'broker_version' must" \
    'a retention needs a unit, and all wrong values are named'

done_testing
