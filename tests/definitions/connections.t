#!/bin/bash
#
# How a run uses its connection to the management API: one for all virtual hosts, and with
# compression over a distance.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# whole URLS COMMAND [ARGUMENT...]: sets $opened to the connections that reach the relay
whole() {
    : >heads
    run "$lilyq" "$2" --whole-file --url "$url" --management-url "$1" "${@:3}"
    opened=$(grep -c '^CONNECTION' heads)
}

# describe COUNT: d.json has so many vhosts with a queue each
describe() {
    jq -n --arg stem "$vhost" --argjson count "$1" '[range($count) | "\($stem)-\(.)"] |
        {vhosts: map({name: .}), queues: map({vhost: ., name: "jobs", durable: true})}' >d.json
}

new_vhost
for number in {0..5}; do
    at_exit "api DELETE vhosts/$vhost-$number"
done
run_relay "$BROKER_API_PORT" heads 0
one=http://127.0.0.1:$peer_port

describe 6
whole "$one" apply d.json
is "$status $opened" '0 1' 'a first apply of six vhosts opens one connection'
for urls in "$one" "$one,$one"; do
    for command in apply diff; do
        whole "$urls" "$command" d.json
        is "$status $opened" '0 1' "so does $command with $urls"
    done
done
ok 'diff does not ask for the nodes in each vhost' test "$(grep -c '^GET /api/nodes' heads)" -lt 6
whole "$one" export
is "$status $opened" '0 1' 'export opens one connection'

run_relay "$BROKER_API_PORT" heads 10
jq -n '{queues: [range(600) | {name: "q\(.)", durable: true}]}' >large.json
: >heads
run "$lilyq" diff --url "$url" --management-url "http://127.0.0.1:$peer_port" large.json
exits 3 'diff of many queues works through a tunnel'
like "$(grep '^GET /api/definitions' heads)" 'Accept-Encoding: .*gzip' 'and asks for compression'
done_testing
