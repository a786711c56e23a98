#!/bin/bash
#
# AMQP leads to one broker and the management URL to its twin, which has the same
# cluster name, users, vhost and topology. Nothing may be written to either.
# The first is a cluster, and the API of its other node must be accepted.

cluster_size=2
# shellcheck disable=SC2034 # node.sh reads it
node_settings='cluster_name = twins'
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

at_exit "node_stop '$tap_scratch/twin'"
(node_start "$tap_scratch/twin") || bail_out 'the second broker did not start'

# Runs a command with the variables of the twin.
on_twin() (
    node_use "$tap_scratch/twin"
    "$@"
)

# The user may only work on dead letters; the reader sees no one else's connection.
prepare() {
    local name
    make_vhost "$vhost"
    allow "$BROKER_USER" '.*' '.*' '.*'
    for name in "$operator" "$reader"; do
        api PUT "users/$name" "{\"password\":\"$BROKER_PASSWORD\",\"tags\":\"management\"}"
    done
    allow "$operator" '^lilyq\.lock\.q\.dlq\.v2$' '' '^q(\.dlq\.v2)?$'
    allow "$reader" '' '' ''
    "$lilyq" apply -q --url "amqp://$BROKER_USER@127.0.0.1:$BROKER_PORT/$vhost" >/dev/null
}

publish() {
    amqp-publish --url "${url/@/:$BROKER_PASSWORD@}" -r q.dlq.v2 -b "$1"
}

# refused EVIDENCE NAME ARGUMENT...
refused() {
    run "$lilyq" "${@:3}"
    exits 1 "$2 fails"
    has "$err" "not the same broker: the API does not show this run's $1" "$2 names the cause"
}

queue q 'retry_attempts = 1' >lilyq.ini
queue q >fewer.ini
queue other 'queue_type = quorum' >other.ini
sed 's/letter_max_messages = 500/&0/' lilyq.ini >larger.ini
operator=operator-$$ reader=reader-$$
new_vhost
prepare
on_twin prepare
publish kept
definitions before.json
run_relay "$BROKER_PORT"
proxied=amqp://$operator@127.0.0.1:$peer_port/$vhost
twin=127.0.0.1:$(sed -n 's/^BROKER_API_PORT=//p' "$tap_scratch/twin/settings")
export LILYQ_URL=$url LILYQ_MANAGEMENT_URL=http://$twin

refused connection apply apply --policies other.ini
is "$(on_twin api GET "policies/$vhost")" '[]' 'the twin gets no policy'
refused connection migrate migrate larger.ini
refused connection prune prune --expect 1 fewer.ini
LILYQ_URL=$proxied refused '' 'a restricted user behind a proxy' \
    dlq discard q --expect 1 --journal one
export LILYQ_MANAGEMENT_URL=http://$reader:$BROKER_PASSWORD@$twin
refused lock 'discard with another API user' dlq discard q --expect 1 --journal two
refused lock 'migrate with another API user' migrate larger.ini
refused lock 'prune with another API user' prune --expect 1 fewer.ini
refused lock 'discard without a lock' dlq discard q --expect 1 --no-lock --journal three
definitions after.json
same after.json before.json 'the topology is unchanged'
is "$(amqp-get --url "${url/@/:$BROKER_PASSWORD@}" -q q.dlq.v2)" kept 'the message is kept'

other_node=127.0.0.1:$(sed -n 's/^BROKER_API_PORT=//p' "$nodes/2/settings")
LILYQ_MANAGEMENT_URL=http://$other_node run "$lilyq" apply --policies other.ini
exits 0 'apply accepts the API of another node'
for name in "$operator" "$reader"; do
    publish "$name"
    LILYQ_URL=$proxied LILYQ_MANAGEMENT_URL=http://$name:$BROKER_PASSWORD@$other_node \
        run "$lilyq" dlq discard q --expect 1 --journal "$name"
    exits 0 "the right API is accepted, read by ${name%-*}"
done

new_vhost
on_twin make_vhost "$vhost"
on_twin allow "$BROKER_USER" '.*' '.*' '.*'
LILYQ_MANAGEMENT_URL=http://$twin refused connection rehearse rehearse --scratch-vhost "$vhost"

done_testing
