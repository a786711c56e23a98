#!/bin/bash
#
# The official MCP clients, with and without a handshake, use every tool of
# `lilyq mcp`. `make check-frameworks` installs them.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export NODE_PATH=$build/frameworks/node_modules XDG_STATE_HOME=$tmp
export LILYQ_MANAGEMENT_URL=http://127.0.0.1:$BROKER_API_PORT

# take QUEUE ACKMODE: prints the bodies of its messages.
take() {
    api POST "queues/$vhost/$1/get" "{\"count\":9,\"ackmode\":\"$2\",\"encoding\":\"auto\"}" |
        jq -c 'map(.payload)'
}

for client in sdk:handshake legacy:2025-11-25 auto:2026-07-28; do
    new_vhost
    declare_queue failed '{"durable":true}'
    declare_queue work '{"durable":true,
        "arguments":{"x-dead-letter-exchange":"","x-dead-letter-routing-key":"failed"}}'
    for body in one two three; do
        api POST "exchanges/$vhost/amq.default/publish" "{\"properties\":{},
            \"routing_key\":\"work\",\"payload\":\"$body\",\"payload_encoding\":\"string\"}"
        take work reject_requeue_false
    done >/dev/null
    LILYQ_URL=$url run node "$root/tests/frameworks/mcp_session.js" "${client%:*}" "$lilyq"
    exits 0 "$client: the client accepts every answer"
    is "$out" "${client#*:} 4 failed one 1 2" "$client: it lists, inspects, retries and discards"
    is "$(take work ack_requeue_false)$(take failed ack_requeue_false)" '["one"][]' \
        "$client: the broker holds what it reported"
done

done_testing
