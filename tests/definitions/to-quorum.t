#!/bin/bash
#
# lilyq export --to-quorum, from a broker and from a file.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# convert [ARGUMENT...]: from files
convert() {
    run "$lilyq" export --to-quorum "$@"
}

# shows FILTER EXPECTED NAME: about the last output
shows() {
    is "$(jq -cS "$1" <<<"$out")" "$2" "$3"
}

by_name='def by_name(f): map({(.name): f}) | add;'
types="$by_name .queues | by_name(.arguments[\"x-queue-type\"])"

jq -n 'def queue(name; arguments): {name: name, durable: true, auto_delete: false, arguments: arguments};
    def policy(name; priority; to; keys):
        {name: name, pattern: "^\(name)", priority: priority, "apply-to": to, definition: keys};
    {queues: [
        queue("jobs"; {"x-queue-mode": "lazy", "x-queue-version": 2, "x-ha-policy": "all",
            "x-queue-master-locator": "random", "x-overflow": "reject-publish-dlx", "x-zone": 1})
            + {renamed_from: "tasks", foreign_bindings: true},
        queue("jobs.old"; {"x-queue-type": "quorum"}), queue("log"; {"x-queue-type": "stream"}),
        queue("ranked"; {"x-max-priority": 3, "x-queue-mode": "lazy"}),
        queue("brief"; {}) + {durable: false}, queue("replies"; {}) + {auto_delete: true},
        queue("mqtt-subscription-a"; {}), queue("mail"; {}), queue("mail.dlq.v2"; {}),
        queue("mail.retry.v2.10ms"; {}), queue("typed"; {"x-queue-type": "classic"}),
        queue("awaited"; {}), queue("hidden"; {})],
     bindings: [{source: "amq.topic", destination: "theirs", destination_type: "queue", routing_key: ""}],
     policies: [
        policy("jobs"; 0; "queues"; {"ha-mode": "all", "ha-sync-batch-size": 9, "queue-mode": "lazy",
            overflow: "reject-publish-dlx"}),
        policy("log"; 0; "streams"; {"max-age": "1D"}),
        policy("typed"; 0; "classic_queues"; {"max-length": 1}),
        policy("ranked"; 0; "classic_queues"; {"max-length": 2}),
        policy("awaited"; 0; "classic_queues"; {"max-length": 3}),
        policy("await"; 0; "quorum_queues"; {"max-length": 4}),
        policy("hidden"; 1; "all"; {"ha-mode": "all"}), policy("hid"; 0; "all"; {"message-ttl": 5})],
     parameters: [{component: "operator_policy", name: "cap",
        value: {pattern: "", "apply-to": "queues", priority: 0, definition: {"ha-mode": "all", "max-length": 99}}}]}
' >classic.json

convert classic.json
exits 0 'a file is converted without a broker'
echo "$out" >quorum.json
shows "$types | with_entries(select(.value))" \
    '{"awaited":"quorum","hidden":"quorum","jobs":"quorum","jobs.old":"quorum","log":"stream","typed":"quorum"}' \
    'durable classic queues become quorum queues'
shows '.queues[0] | [.arguments, .renamed_from, .foreign_bindings, .vhost]' \
    '[{"x-overflow":"reject-publish","x-queue-type":"quorum","x-zone":1},"tasks",true,null]' \
    'a queue loses only what is for classic queues'
shows "$by_name .queues | by_name(.arguments) | [.ranked, has(\"theirs\")]" \
    '[{"x-max-priority":3,"x-queue-mode":"lazy"},false]' 'other queues are left alone'
for reason in ranked:x-max-priority brief:durable replies:auto_delete mqtt-subscription-a:plugin \
    mail:entry mail.dlq.v2:entry mail.retry.v2.10ms:entry; do
    like "$(grep -F "queue '${reason%:*}' stays" <<<"$err")" "without mirrors: .*${reason#*:}" \
        "a warning says why ${reason%:*} stays classic"
done
shows "$by_name .policies | by_name(.definition) | [.jobs, .log, .hidden]" \
    '[{"overflow":"reject-publish"},{"max-age":"1D"},null]' 'policies lose the same, and an empty one goes'
shows "$by_name .policies | by_name(.[\"apply-to\"]) | [.typed, .ranked, .awaited]" \
    '["queues","classic_queues","classic_queues"]' 'a policy for classic queues follows a queue that needs it'
shows '[.parameters[].value.definition]' '[{"max-length":99}]' 'operator policies are converted'
is "$(grep -o "'[a-z.]*' comes under policy '[a-z]*'" <<<"$err")" "'jobs.old' comes under policy 'jobs'
'awaited' comes under policy 'await'
'hidden' comes under policy 'hid'" 'policies that come into force are named'
has "$err" 'the dead-lettering of rejected publishes' 'so is the change of overflow'
like "$err" '4 queues changed to quorum.* 20 redeliveries' 'and the delivery limit'
convert - <quorum.json
is "$out" "$(<quorum.json)" 'a second conversion changes nothing'

jq -n '{queues: [{name: "work"}], policies: [range(3) |
    {name: "p\(.)", pattern: "^work", "apply-to": "classic_queues", definition: {"max-length": (. + 5)}}]}' >tie.json
convert tie.json
shows '[.policies[]."apply-to"] | unique' '["queues"]' 'each policy of an open tie is extended'
has "$err" "'p0', 'p1', 'p2' match queue 'work' with the same priority, and it is unknown which one is in force" \
    'and named'
jq '.policies[2].priority = 1' tie.json >decided.json
convert decided.json
shows '[.policies[] | select(."apply-to" == "queues").name]' '["p2"]' 'a higher priority decides'
hasnt "$err" 'same priority' 'and ends the warning'
jq '.policies[1:][]."apply-to" = "quorum_queues" | del(.policies[0])' tie.json >later.json
convert later.json
like "$err" "'p1', 'p2' match queue 'work' .* will be in force" 'a tie on the new queue is named too'

jq -n '{vhosts: [{name: "a"}, {name: "b", metadata: {default_queue_type: "stream"}}, {name: "c"}],
    users: [{name: "app", password: "s3cret-word", tags: []}],
    queues: [{vhost: ("a", "b"), name: "q", durable: true}],
    parameters: [{vhost: "c", component: "operator_policy", name: "mirror",
        value: {pattern: "", definition: {"ha-mode": "all"}}}]}' >whole.json
convert --whole-file whole.json
shows '[[.queues[].arguments[]], [.vhosts[].name], [.users[].name], .parameters]' \
    '[["quorum","stream"],["a","b","c"],["app"],[]]' 'a whole file keeps its records and default types'
hasnt "$out$err" s3cret-word 'but no password'
convert --vhost a whole.json
shows '[.queues[].vhost, .users]' '["a",null]' 'one vhost can be chosen'

jq -n '{queues: [{name: ("free", "from", "to", "fed", "hashed", "capped", "exposed", "void", "long" * 62)},
        {name: "idle", arguments: {"x-expires": 9000}}],
    exchanges: [{name: "ring", type: "x-consistent-hash"}],
    bindings: [{source: "ring", destination: "hashed", routing_key: "1"},
        {source: "amq.headers", destination: "void", arguments: {k: "undefined"}}],
    policies: [{name: "fed", pattern: "^fed", definition: {"federation-upstream-set": "all"}},
        {name: "idle", pattern: "^idle", "apply-to": "classic_queues",
         definition: {"ha-mode": "all", "queue-mode": "lazy", overflow: "reject-publish-dlx"}},
        {name: "upper", pattern: "^exposed", priority: 1, definition: {"ha-mode": "all"}},
        {name: "lower", pattern: "^exposed", definition: {expires: 9000}}],
    parameters: [{component: "shovel", name: "s",
            value: {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "${env:URI}", "dest-queue": "to"}},
        {component: "operator_policy", name: "cap",
            value: {pattern: "^capped[.]", definition: {"ha-mode": "all", expires: 9000}}}]}' >refused.json
for scope in --vhost=/ --whole-file; do
    convert "$scope" refused.json
    shows "$types | [length, with_entries(select(.value))]" '[10,{"free":"quorum"}]' \
        "what sync would refuse stays classic with $scope"
done
for reason in from:source to:destination fed:federated hashed:x-consistent-hash capped:operator \
    exposed:9000 idle:9000 void:bindings long:suffix; do
    like "$(grep -F "${reason%:*}' stays" <<<"$err")" "mirrors: .*${reason#*:}" "with the reason for ${reason%:*}"
done
shows "$by_name .policies | by_name([.[\"apply-to\"], .definition]).idle" \
    '["classic_queues",{"overflow":"reject-publish-dlx","queue-mode":"lazy"}]' 'its policy loses only the mirrors'

cat >logins.json <<'END'
{"users": [{"name": "a", "tags": [], "password": "${env:SET}"},
    {"name": "b", "tags": [], "password_hash": "${env:UNSET}", "hashing_algorithm": "rabbit_password_hashing_sha512"},
    {"name": "c", "tags": [], "password": "${s3cret}", "literal": true},
    {"name": "d", "tags": [], "password_hash": "s3crets3crets3crets3crets3crets3crets3crets3cret"}],
 "parameters": [{"vhost": "/", "component": "federation-upstream", "name": "u", "value": {"uri": [
    "${env:SET}", "amqp://app:${env:SET}@a", "amqps://${env:U}:${env:P}@${env:H}?password=${env:K}&depth=1",
    "amqps://app:${env:P}@b?password=s3cret${env:K}", "amqps://${env:U}:s3cret@c?password=${env:K}",
    "amqp://app:s3cret${env:P}@d", "amqp://app:s3cret:${env:P}@e"]}}],
 "global_parameters": [{"name": "g", "value": {"password": "s3cret", "token": "${env:SET}"}}]}
END
SET=s3cret convert --whole-file logins.json
kept='[.users[:2], .parameters[0].value.uri[:3], .global_parameters[0].value.token]'
shows "$kept" "$(jq -cS "$kept" logins.json)" 'references stay, unresolved'
# shellcheck disable=SC2016 # for lilyq
shows '.parameters[0].value.uri[3:]' '["amqps://app:${env:P}@b","amqps://c?password=${env:K}","amqp://d","amqp://e"]' \
    'a login goes if any of its password is written out'
hasnt "$out$err" s3cret 'no secret is printed'
has "$err" "add '--keep-passwords'" 'a warning names the option'
SET=s3cret convert --whole-file --keep-passwords logins.json
shows '{users, parameters, global_parameters}' "$(jq -cS . logins.json)" 'which keeps all logins as they are written'
hasnt "$err" 'left out' 'without that warning'

queue orders >entries.ini
convert entries.ini
like "$status $out$err" "^2 .*set 'queue_type = quorum'" 'entries are refused'
run "$lilyq" export classic.json
like "$status $out$err" "^2 .*only with '--to-quorum'" 'and so is a file without the option'

new_vhost
on_broker export --to-quorum --whole-file --keep-passwords
like "$status $out$err" "^2 lilyq: '--keep-passwords' needs" "a broker's passwords are refused"
mirrors='"ha-mode": "all", "ha-sync-mode": "automatic"'
at_least 4.0 && mirrors='"queue-mode": "lazy"'
declare_queue jobs '{"durable": true, "arguments": {"x-queue-mode": "lazy"}}'
declare_queue dead '{"durable": true}'
declare_queue ranked '{"durable": true, "arguments": {"x-max-priority": 3}}'
api PUT "policies/$vhost/rest" "{\"pattern\": \"\", \"definition\": {$mirrors}}"
api PUT "policies/$vhost/jobs" "{\"pattern\": \"^jobs\", \"priority\": 1, \"definition\":
    {$mirrors, \"dead-letter-exchange\": \"\", \"dead-letter-routing-key\": \"dead\"}}"
pika "channel.basic_publish('', 'jobs', 'waiting')"
on_broker export
echo "$out" >before.json
on_broker export --to-quorum
echo "$out" >after.json
shows "$types | [.dead, .jobs, .ranked != \"quorum\"]" '["quorum","quorum",true]' 'a broker is converted'
convert before.json
is "$(jq -S . <<<"$out")" "$(jq -S . after.json)" 'as its export is'
run "$lilyq" lint --broker-version 4.2 after.json
like "$out$err" '0 errors' 'RabbitMQ 4 takes the result'
on_broker sync --against before.json --publishers-stopped --yes after.json
exits 0 'sync deploys it'
is "$(pika "
channel.basic_reject(channel.basic_get('jobs')[0].delivery_tag, requeue=False)
print(next(channel.consume('dead', inactivity_timeout=$patience))[2])")" "b'waiting'" \
    'the policy is in force on the quorum queue'
on_broker export --to-quorum
is "$(jq -S . <<<"$out")" "$(jq -S . after.json)" 'and nothing is left to convert'

api PUT "operator-policies/$vhost/cap" '{"pattern": "", "apply-to": "queues", "definition": {"max-length": 99}}'
on_broker export --to-quorum
echo "$out" >capped.json
shows '[.parameters[].name]' '["cap"]' 'operator policies are listed'
on_broker sync --yes capped.json
exits 0 "and sync takes such a file without '--whole-file'"

jq -n '{lilyq_ignore: {LQ052: "known"}, exchanges: [],
    queues: [{name: "work", durable: true}, {name: "work.wait", durable: true, arguments: {
        "x-message-ttl": 5000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work"}}],
    policies: [{name: "all", pattern: "", priority: 2, "apply-to": "queues",
        definition: {"queue-leader-locator": "balanced"}}]}' >delay.json
convert delay.json
echo "$out" >protected.json
shows '.policies[] | select(.name != "all") | [.name, .priority, (.definition | keys)]' \
    '["work.wait.at-least-once",3,["dead-letter-strategy","overflow","queue-leader-locator"]]' \
    'a delay queue gets at-least-once, and keeps the keys of its policy'
shows .lilyq_ignore '{"LQ052":"known"}' 'accepted findings stay accepted'
convert protected.json
is "$out" "$(<protected.json)" 'and a second conversion adds no policy'
run "$lilyq" lint --broker-version 4.2 protected.json
hasnt "$out" LQ002 'lint finds that it loses no retry in a restart'
jq 'del(.policies)' protected.json >unprotected.json
run "$lilyq" lint --broker-version 4.2 unprotected.json
like "$out" "LQ002.*'work.wait'" 'as it would without that policy'

# The broker chooses the winner of a tie, whatever the names of the policies.
new_vhost
declare_queue work '{"durable": true}'
scope=queues
at_least 3.12 && scope=classic_queues
for name in a b c; do
    api PUT "policies/$vhost/$name" \
        "{\"pattern\": \"^work$\", \"apply-to\": \"$scope\", \"definition\": {\"max-length\": $((16#$name))}}"
done
winner=$(node_ctl list_queues -q -p "$vhost" --no-table-headers policy | tr -d '[:space:]')
is_reported() {
    [[ $(api GET "queues/$vhost" | jq -r '.[0].policy') == "$winner" ]]
}
wait_until 'the statistics show the winner' is_reported
on_broker export --to-quorum
hasnt "$err" 'is in force now' "a broker's queue reports the winner of its tie"
if at_least 3.12; then
    shows '[.policies[] | select(."apply-to" == "queues").name]' "[\"$winner\"]" 'which alone is extended'
    hasnt "$err" 'same priority' 'so no tie is left'
else
    has "$err" 'will be in force' 'which the broker decides again for the new queue'
fi

done_testing
