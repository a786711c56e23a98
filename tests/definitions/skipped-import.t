#!/bin/bash
#
# The broker answers an import with success, but skips some of its objects.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# import LIST TIMES: applies to a new vhost, without AMQP, while imports lose that list
import() {
    new_vhost
    jq -n --arg vhost "$vhost" '{vhosts: [{name: $vhost}],
        exchanges: [{$vhost, name: "in", type: "headers"}, {$vhost, name: "out", type: "fanout"}],
        queues: [{$vhost, name: "jobs", arguments: {"x-queue-type": "classic", "x-expires": 900000}}],
        bindings: [{$vhost, source: "in", destination: "jobs", destination_type: "queue",
                    routing_key: "", arguments: {"x-match": "all", size: 1.5, kinds: ["a", 1]}},
                   {$vhost, source: "in", destination: "out", destination_type: "exchange"}]}' >d.json
    run_relay "$BROKER_API_PORT" skipping "$1" "$2"
    run "$lilyq" apply --whole-file d.json \
        --management-url "http://$BROKER_USER:$BROKER_PASSWORD@127.0.0.1:$peer_port"
}

for kind in exchange queue binding; do
    import "${kind}s" 1
    exits 0 "apply imports skipped ${kind}s again"
    on_broker diff d.json
    exits 0 'and the broker has everything'

    import "${kind}s" 99
    like "$status $err" "^[15] .*its import did not create the $kind;" \
        "apply fails if no import creates the ${kind}s"
done
done_testing
