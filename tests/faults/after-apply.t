#!/bin/bash
#
# Quorum queues keep their messages when the broker is killed just after apply.
# This broker also denies transient queues, where its version can.

. "${BASH_SOURCE[0]%/*}/../broker/node.sh"
# shellcheck disable=SC2034 # read by node.sh
[[ $(node_version) == 3.* ]] ||
    node_settings='deprecated_features.permit.transient_nonexcl_queues = false'
unset BROKER_PORT # a broker of its own
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

management=(--management-url "http://127.0.0.1:$BROKER_API_PORT")

new_vhost
if at_least 4.3; then
    queue brief 'durable = false' >transient.ini
    apply --dry-run "${management[@]}" transient.ini
    exits 4 'a dry run knows that transient queues are denied'
    run "$lilyq" lint --url "$url" "${management[@]}" transient.ini
    has "$out" 'this broker denies transient queues' 'and so does lint'
fi

queue orders 'queue_type = quorum' >lilyq.ini
apply "${management[@]}"
exits 0 'quorum queues are created'
is "$(api POST "exchanges/$vhost/orders.dlx.v2/publish" '{"properties": {},
    "routing_key": "orders", "payload": "kept", "payload_encoding": "string"}')" \
    '{"routed":true}' 'the last one confirms a message'
node_end "$BROKER_DIR/server"
node_boot "$BROKER_DIR"
node_await "$BROKER_DIR" || bail_out 'the broker did not start again'
run timeout "$patience" amqp-consume -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
    -q orders.dlq.v2 -c 1 cat
is "$out" kept 'which survives a kill of the broker'

done_testing
