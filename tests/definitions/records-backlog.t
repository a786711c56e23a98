#!/bin/bash
#
# apply --whole-file writes no upstream, upstream set or shovel whose restart would delete
# waiting messages, unless --drop-backlog is given. Other writes need no option.

# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel,rabbitmq_federation
unset BROKER_PORT # a broker of its own
# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

new_vhost
url=${url%/*}
export LINK_PASSWORD=hunter2
far="amqp://link:\${env:LINK_PASSWORD}@127.0.0.1:$BROKER_PORT/far"

# Both destinations are full after one message, so that the rest waits in vhost 'far'.
jq -n --arg far "$far" '{
  vhosts: [{name: "far"}, {name: "near"}, {name: "other"}],
  users: [{name: "link", tags: [], password: "${env:LINK_PASSWORD}"}],
  permissions: [{vhost: "far", user: "link", configure: ".*", write: ".*", read: ".*"}],
  exchanges: [{vhost: ("far", "near"), name: "events", type: "topic"}],
  queues: [{vhost: "near", name: ("federated", "shovelled"),
            arguments: {"x-max-length": 1, "x-overflow": "reject-publish"}}],
  bindings: [{vhost: "near", source: "events", destination: "federated", routing_key: "#"}],
  policies: [{vhost: "near", name: "federate", pattern: "^events$", "apply-to": "exchanges",
              definition: {"federation-upstream": "used"}}],
  parameters: [
    {vhost: "near", component: "federation-upstream", name: ("used", "unused"),
     value: {uri: $far, "prefetch-count": 1}},
    {vhost: "near", component: "shovel", name: "of-exchange",
     value: {"src-uri": $far, "src-exchange": "events", "src-exchange-key": "#",
             "src-prefetch-count": 1, "dest-uri": "amqp:///near", "dest-queue": "shovelled"}},
    {vhost: "near", component: "shovel", name: "of-queue",
     value: {"src-uri": $far, "src-queue": "idle", "dest-uri": $far, "dest-queue": "out"}}]}' \
    >base.json

# whole FILTER [OPTION...]: applies base.json, changed by jq
whole() {
    write "$1"
    run "$lilyq" apply --whole-file --update --url "$url" "${managed[@]}" d.json "${@:2}"
    printf '%s\n' "$out" "$err" >>"$seen"
}

# accepted NAME FILTER [OPTION...]: the change is written, and stays in base.json
accepted() {
    whole "${@:2}"
    exits 0 "$1"
    cp d.json base.json
}

# guarded TEXT FILTER [OPTION...]
guarded() {
    local -r before=$(api GET parameters | jq -S sort)
    whole "$2"' | .vhosts += [{name: "further"}]' "${@:3}"
    like "$status $err" "^4 .*$1.*add '--drop-backlog'" "refused: $1"
    is "$(api GET parameters | jq -S sort) $(api GET vhosts | grep -c further)" "$before 0" \
        'and nothing is written'
}

# federates DEFINITION: sets the policy of the exchange
federates() {
    write ".policies[0].definition = {$1}"
    cp d.json base.json
    api PUT policies/near/federate "$(jq '.policies[0]' base.json)"
}

# Waits until the link and the shovel have bound their queues.
await_bindings() {
    local -r until=$((SECONDS + patience))
    until (($(api GET bindings/far | jq 'map(select(.routing_key == "#")) | length') >= 2)); do
        ((SECONDS < until)) || bail_out 'the link and the shovel did not start'
        pause 0.1
    done
}

# The messages in the link's queue and in the shovel's.
waiting() {
    node_ctl -q list_queues -p far name messages --no-table-headers |
        awk '/^(federation:|amq\.gen)/ { sum += $NF } END { print sum + 0 }'
}

accepted 'a first apply needs no option' .
await_bindings
url=$url/far pika 'for _ in range(50): channel.basic_publish("events", "k", "m")'
accepted 'nor does a second one' . --update-passwords

used="links of upstream 'used' in vhost 'near'"
LINK_PASSWORD=hunter3 guarded "'used': .*$used.*'of-exchange': .*restarts the shovel" . \
    --update-passwords
unlike "$err" "'(unused|of-queue)':" 'which names nothing else'
guarded "$used" '.parameters[0].value.expires = 900000' --dry-run
guarded "$used" '.parameters[0].value["resource-cleanup-mode"] = "never"'
guarded "$used" '.parameters += [.parameters[0] | .vhost = "other"]'
guarded "$used" '.parameters += [{vhost: "other", component: "federation-upstream-set",
    name: "set", value: [{upstream: "used"}]}]'
guarded 'restarts the shovel' '.parameters[2].value |= del(.["src-exchange", "src-exchange-key"])
    + {"src-queue": "idle"}'
accepted 'an upstream without a link may change' '.parameters[1].value.expires = 900000'
accepted 'so may a shovel from a queue' '.parameters[3].value["reconnect-delay"] = 9'
ok 'and the messages still wait' test "$(waiting)" -ge 90

accepted '--drop-backlog goes ahead' '.parameters[0].value["resource-cleanup-mode"] = "never" |
    .parameters[2].value["reconnect-delay"] = 9' --drop-backlog
like "$err" "warning: .*$used.*warning: .*restarts the shovel" 'with warnings'
accepted 'a link that keeps its queue may be restarted' '.parameters[0].value.expires = 900000'
accepted 'also by a set' '.parameters += [{vhost: "near", component: "federation-upstream-set",
    name: ("plain", "keeping"), value: [{upstream: "unused"}]}] |
    .parameters[-1].value[0]["resource-cleanup-mode"] = "never"'

for definition in '"federation-upstream-set": "'{all,plain}'"' '"federation-upstream-pattern": "^un"'; do
    federates "$definition"
    guarded "links of upstream 'unused'" '.parameters[1].value.expires = 800000'
done
federates '"federation-upstream-set": "keeping"'
accepted "the mode of a set's member counts" '.parameters[1].value.expires = 800000'

unlike "$(<"$seen")" hunter 'no output shows a password'
done_testing
