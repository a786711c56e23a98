#!/bin/bash
#
# One sync as a pipeline runs it: a replacement, a new queue and a deletion, with saved steps.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# file TYPE QUEUE: prints definitions with "jobs" of that type, and another queue.
file() {
    jq -n --arg type "$1" --arg name "$2" '{
        queues: ([{name: "jobs", durable: true, arguments: {"x-queue-type": $type}},
                 {$name, durable: true, arguments: {}}] | map(.auto_delete = false)),
        bindings: [{source: "amq.direct", destination: "jobs", destination_type: "queue",
                    routing_key: "jobs", arguments: {}}]}'
}

send() {
    api POST "exchanges/$vhost/amq.direct/publish" \
        "{\"routing_key\":\"jobs\",\"payload\":\"$1\",\"payload_encoding\":\"string\",
        \"properties\":{}}" >/dev/null
}

new_vhost
export LILYQ_URL=$url LILYQ_MANAGEMENT_URL=http://127.0.0.1:$BROKER_API_PORT
file classic former >old.json
file quorum later >new.json
api POST "definitions/$vhost" @old.json || bail_out 'the import failed'
send first && send second
definitions before

run "$lilyq" sync --dry-run -o json --against old.json new.json
exits 3 'the dry run finds steps'
cp "$out_file" steps.json
definitions now
same now before 'and changes nothing'

deploy=("$lilyq" sync --steps steps.json --against old.json new.json)
run "${deploy[@]}"
exits 0 'the saved steps are taken'
is "$(api GET "queues/$vhost?disable_stats=true" | jq -r 'map("\(.name) \(.type)") | join(", ")')" \
    'jobs quorum, later classic' 'the queues are as the file says'
send third
is "$(api POST "queues/$vhost/jobs/get" '{"count":9,"ackmode":"ack_requeue_false","encoding":"auto"}' |
    jq -r 'map(.payload) | join(" ")')" 'first second third' 'with their messages and bindings'
run "${deploy[@]}"
exits 0 'the same command can run again'

done_testing
