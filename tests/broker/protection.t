#!/bin/bash
#
# apply --policies never makes a queue discard the dead letters that it holds.

. "${BASH_SOURCE[0]%/*}/lib.sh"

management=(--management-url "http://127.0.0.1:$BROKER_API_PORT")

name=$(printf 'q%.0s' {1..150})
bucket=$name.retry.v2.200ms

ours() {
    queue "$name" "queue_type = $1" "retry_attempts = $2" 'retry_backoff_millis = 100'
}

publish() {
    seq "$1" | amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
        -l -p -r "$bucket"
}

# holds COUNT NAME: tests that the bucket comes to have so many messages, none of them ready.
holds() {
    await_totals "$2" "any(.name == \"$bucket\" and .messages_ready == 0 and .messages == $1)"
}

policies_of_bucket() {
    api GET "policies/$vhost" | jq -r --arg name "$bucket" \
        '.[] | select(.pattern as $pattern | $name | test($pattern)).name'
}

queue other 'queue_type = quorum' >other.ini
queue added 'queue_type = quorum' >added.ini
ours quorum 2 >old.ini
ours quorum 1 >fewer.ini
ours classic 1 >classic.ini

# Only the other entry is applied, so that the bucket's target stays missing.
update() {
    apply -q --policies "${management[@]}" --only other other.ini "$@"
}

new_vhost
apply -q --policies "${management[@]}" --only "$name" other.ini old.ini
((status == 0)) || bail_out "cannot apply: $err"
api DELETE "queues/$vhost/$name"
publish 1
holds 1 'a bucket holds a message for its missing target'
is "$(policies_of_bucket)" "lilyq-at-least-once:$name" "under its entry's policy"

update added.ini old.ini
exits 0 'another entry is added'
is "$(policies_of_bucket)" "lilyq-at-least-once:$name" 'which leaves the bucket that policy'
update added.ini fewer.ini
exits 0 'the plan drops the bucket'
update added.ini classic.ini
exits 0 'the plan makes the entry classic'
run "$lilyq" diff --policies --url "$url" "${management[@]}" --only other \
    other.ini added.ini classic.ini
hasnt "$out" "policy 'lilyq-" 'diff agrees with these policies'
publish 1
holds 2 'the bucket has kept that message'

new_vhost
ours quorum 0 >plain.ini
api PUT "policies/$vhost/archive" '{"pattern": "dlq", "priority": -1, "definition":
    {"dead-letter-exchange": "archive", "dead-letter-strategy": "at-least-once"}}'
apply --policies --dlq-retention 1d "${management[@]}" plain.ini
exits 4 "another policy's at-least-once is not displaced"
has "$err" 'which discards held messages' 'for that reason'
has "$err" "give it at least the priority of 'policy_priority'" 'and with a remedy'
api PUT "policies/$vhost/archive" "$(api GET "policies/$vhost/archive" | jq '.priority = 0')"
apply --policies --dlq-retention 1d "${management[@]}" plain.ini
is "$status $(api GET "policies/$vhost/lilyq-dlq:$name" | jq -r '.definition["dead-letter-strategy"]')" \
    '0 at-least-once' 'after which that policy is repeated'
run "$lilyq" diff --dlq-retention 1d --url "$url" "${management[@]}" plain.ini
hasnt "$status $out" 'lilyq-dlq' 'and diff agrees'

done_testing
