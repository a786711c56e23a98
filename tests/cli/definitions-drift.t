#!/bin/bash
#
# Which further objects and which exports lilyq diff lets pass as in sync.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

jq -n '{exchanges: [{name: ("in", "eu"), type: "topic"}], queues: [{name: "work"}], policies: [],
        bindings: [{source: "in", destination: "eu", destination_type: "exchange", routing_key: "eu"},
                   {source: "eu", destination: "work"}]}' >d.json

# holds FILTER FILE...: broker.json is the export of these files, changed by jq
holds() {
    "$lilyq" plan -q -o definitions "${@:2}" | jq '
        def exchange($name): .exchanges += [{name: $name, type: "topic"}];
        def queue($name): .queues += [{name: $name, arguments: {}}];
        def bind($from; $kind; $to): .bindings +=
            [{source: $from, destination_type: $kind, destination: $to, routing_key: "x", arguments: {}}];
        del(.vhosts, (.[] | arrays)[].vhost) | .parameters = [] | .policies //= [] | '"$1" >broker.json
}

# verdict ARGUMENT...: the exit status and the codes of the findings
verdict() {
    run "$lilyq" diff --definitions broker.json -o json "$@"
    echo "$status$(jq -j '[.findings[].code] | unique[] | " " + .' <<<"$out")"
}

holds 'bind("in"; "exchange"; "eu")' d.json
is "$(verdict d.json)" '3 binding-extra' 'a further binding between two exchanges is drift'
for source in theirs amq.topic; do
    holds "exchange(\"theirs\") | bind(\"$source\"; \"queue\"; \"work\")" d.json
    is "$(verdict d.json)" '3 binding-extra' "so is one to a queue from $source, which the file lacks"
    run "$lilyq" diff --definitions broker.json d.json
    has "$out" "sync and '--owns-vhost --only work'" 'with the options that delete it'
    has "$(verdict --owns-vhost d.json)" '3 binding-extra' "'--owns-vhost' gives it the same code"
done
holds 'bind("amq.topic"; "exchange"; "eu")' d.json
is "$(verdict d.json)" '3 binding-extra' 'and one to an exchange from a predeclared exchange'
jq '.bindings += [{source: "amq.topic", destination: "work", routing_key: "mine"}]' d.json >uses.json
holds 'bind("amq.topic"; "queue"; "work")' uses.json
is "$(verdict uses.json)" '3 binding-extra' 'or from an exchange that the file uses'
run "$lilyq" diff --definitions broker.json uses.json
hasnt "$out" 'owns-vhost' 'which prune deletes without an option'
holds 'exchange("theirs") | bind("theirs"; "exchange"; "in") | bind("in"; "exchange"; "theirs")' d.json
is "$(verdict d.json)" 0 "one with a neighbour's exchange is not"

holds 'exchange("lilyq.replay.1f") | bind("lilyq.replay.1f"; "queue"; "work")
    | exchange("lilyq.migrate.1f") | bind("lilyq.migrate.1f"; "queue"; "work")
    | bind("in"; "exchange"; "federation: in -> far B") | queue("federation: in -> far")
    | queue("mqtt-subscription-carqos1") | bind("in"; "queue"; "mqtt-subscription-carqos1")
    | queue("lilyq.lock.work") | queue("stomp-subscription-1") | queue("aliveness-test")
    | .queues += [{name: "link", arguments: {"x-internal-purpose": "federation"}}]' d.json
is "$(verdict --owns-vhost d.json)" 0 'system objects are no drift'

"$lilyq" init >lilyq.ini
main=$("$lilyq" plan lilyq.ini | jq '.queues[0].name')
holds "bind(\"in\"; \"queue\"; $main)" lilyq.ini d.json
is "$(verdict lilyq.ini d.json)" '3 binding-extra' "a file's exchange may not feed an entry unplanned"

holds 'queue("stray") | exchange("lost") | bind("lost"; "queue"; "stray") | queue("lilyq.lock.a")
    | .policies += [{name: "old", pattern: "^stray", definition: {"max-length": 1}}]' lilyq.ini
is "$(verdict lilyq.ini)" 0 'strays beside entries are not mentioned'
is "$(verdict --owns-vhost lilyq.ini)" \
    '0 binding-unplanned exchange-unplanned policy-unplanned queue-unplanned' \
    'but are notes with --owns-vhost'
for format in text junit github; do
    run "$lilyq" diff --definitions broker.json --owns-vhost -o "$format" lilyq.ini
    like "$status $out" '^0 .*stray.{1,8} not planned' "$format names them"
    hasnt "$out" lilyq.lock 'but no lock'
done

for origin in '.original_vhost_name = "staging"' '.rabbit_version = "3.13.7"
    | .policies = [{vhost: "staging", name: "p", pattern: "^z", definition: {"max-length": 1}}]'; do
    holds "$origin" d.json
    for command in diff lint; do
        run "$lilyq" "$command" --vhost prod --definitions broker.json lilyq.ini
        like "$status $err" "^2 .*export of virtual host 'staging', not of 'prod'" \
            "$command refuses the export of another vhost"
    done
    is "$(verdict --vhost staging d.json)" 0 'but not that of the chosen one'
done
holds '.original_vhost_name = "prod"' d.json
jq '.original_vhost_name = "staging"' broker.json >staging.json
run "$lilyq" diff --definitions broker.json staging.json
like "$status $err" "^0 .*vhost 'prod' holds" 'the exports of two vhosts can be compared'

# planned_type ARGUMENT...
planned_type() {
    "$lilyq" plan -o definitions "$@" 2>warnings | jq -r '.queues[0].arguments."x-queue-type"'
}

echo '{"vhosts": [{"name": "shop", "default_queue_type": "quorum"}]}' >vhosts.json
is "$(planned_type --vhost shop d.json vhosts.json)" quorum "another file's default type counts"
is "$(planned_type --vhost other d.json vhosts.json)" null "another vhost's does not"
jq '.metadata.default_queue_type = "stream"' d.json >own.json
is "$(planned_type --vhost shop vhosts.json own.json)" stream "a file's own comes first"
has "$(<warnings)" "is 'stream', but 'quorum' at vhosts.json:1" 'with a warning'

jq '.exchanges[1].type = "x-consistent-hash" | .bindings[1].routing_key = "1"' d.json >light.json
jq '.bindings[1].routing_key = "9"' light.json >heavy.json
run "$lilyq" diff --against light.json -o json heavy.json
is "$(jq -c '[.findings[].advice | contains("delete every binding")]' <<<"$out")" '[true,true]' \
    'a change of weight comes with the order of its steps'
run "$lilyq" plan light.json heavy.json
like "$status $err" '^3 .*warning: .*keeps one weight for a destination' 'two weights are a warning'

# with_policy NAME APPLY-TO DEFINITION: a jq filter that adds a policy for all names
with_policy() {
    echo ".policies += [{name: \"$1\", pattern: \".*\", \"apply-to\": \"$2\", priority: 0, definition: $3}]"
}

jq '.queues[0].arguments."x-queue-type" = "quorum"' d.json >quorum.json
holds "$(with_policy theirs quorum_queues '{expires: 9}')" d.json
has "$(verdict quorum.json)" queue-shadowed 'policies are judged for the planned type of a queue'
jq '.queues[0].arguments."x-dead-letter-exchange" = "in"' d.json >main.json
holds "$(with_policy lilyq-dlq queues '{"message-ttl": 9}')" d.json
is "$(verdict d.json)" 0 "lilyq's own retention is expected where nothing is dead-lettered"
holds "$(with_policy lilyq-dlq queues '{"message-ttl": 9}')" main.json
is "$(verdict main.json)" '3 queue-shadowed' 'but not on a queue with a dead-letter exchange'

cap='.parameters = [{component: "operator_policy", vhost: "/", name: "cap",
    value: {pattern: ".*", "apply-to": "queues", priority: 0, definition: {"max-length": 1}}}]'
holds "$cap" d.json
is "$(verdict d.json)" '0 operator-policy-in-force' 'a file without operator policies allows any'
jq "$cap"' | .parameters[0].name = "other" | .parameters[0].value.pattern = "^x"' d.json >capped.json
is "$(verdict capped.json)" '3 queue-shadowed' 'a file with one allows no other'
holds "$cap" d.json lilyq.ini
is "$(verdict d.json lilyq.ini)" '3 operator-policy-in-force queue-shadowed' 'nor do entries beside it'

printf '[defaults]\nqueue_type = quorum\n' >prod.ini
run "$lilyq" plan lilyq.ini prod.ini
like "$status $err" '^0 prod.ini:1: warning: .defaults. has no effect' 'so is a file of defaults alone'

done_testing
