#!/bin/bash
#
# lilyq export, and the advice for a missing vhost.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# imported JSON: gives it to the broker's own import, for $vhost
imported() {
    api POST "definitions/$vhost" "$1"
}

# anywhere FILE: without the name of its vhost
anywhere() {
    sed 's/"vhost": *"[^"]*"/"vhost": ""/' "$1"
}

new_vhost
source_vhost=$vhost
imported '{"exchanges": [
    {"name": "z", "type": "headers", "durable": true, "auto_delete": false, "internal": true, "arguments": {}},
    {"name": "a \"ü\"", "type": "topic", "durable": false, "auto_delete": false, "arguments": {"alternate-exchange": "z"}},
    {"name": "lilyq.migrate.x", "type": "direct", "durable": true, "auto_delete": false, "arguments": {}}],
  "queues": [
    {"name": "work", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum", "n": [0.25, {"b": 1, "a": 2}]}},
    {"name": "plain", "durable": true, "auto_delete": false, "arguments": {}},
    {"name": "lilyq.lock.x", "durable": true, "auto_delete": false, "arguments": {}},
    {"name": "mqtt-subscription-xqos1", "durable": true, "auto_delete": false, "arguments": {}}],
  "bindings": [
    {"source": "z", "destination": "work", "destination_type": "queue", "routing_key": "", "arguments": {"k": 2}},
    {"source": "z", "destination": "work", "destination_type": "queue", "routing_key": "", "arguments": {"k": 1}},
    {"source": "amq.topic", "destination": "z", "destination_type": "exchange", "routing_key": "#", "arguments": {}},
    {"source": "amq.topic", "destination": "mqtt-subscription-xqos1", "destination_type": "queue", "routing_key": "#", "arguments": {}},
    {"source": "lilyq.migrate.x", "destination": "work", "destination_type": "queue", "routing_key": "", "arguments": {}}],
  "policies": [
    {"name": "second", "pattern": "^w", "apply-to": "queues", "priority": 2, "definition": {"max-length": 5}},
    {"name": "first", "pattern": "^p", "apply-to": "all", "priority": 0, "definition": {"message-ttl": 9, "expires": 99999999}}]}'

run "$lilyq" export --url "$url" "${managed[@]}"
exits 0 'a vhost is exported'
echo "$out" >first.json
is "$(jq -c '[.exchanges[].name], [.queues[].name], [.policies[].name],
    [.bindings[] | [.source, .destination, .arguments.k]]' first.json)" '["a \"ü\"","z"]
["plain","work"]
["first","second"]
[["amq.topic","z",null],["z","work",1],["z","work",2]]' 'sorted, and without system objects'
run "$lilyq" diff --url "$url" "${managed[@]}" --owns-vhost first.json
is "$status $out" '0 ' 'diff is in sync'

pika "
for name, exclusive in ('mine', True), ('', False):
    channel.queue_bind(channel.queue_declare(name, durable=True, exclusive=exclusive).method.queue, 'z')
subprocess.run(sys.argv[2:], check=True)" "$lilyq" export -q --url "$url" "${managed[@]}" >busy.json
is "$(<busy.json)" "$(<first.json)" 'exclusive and server-named queues change nothing'

new_user reader '' '' ''
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"management\"}"
LILYQ_PASSWORD=$user_password run "$lilyq" export --url "$user_url" "${managed[@]}"
is "$out" "$(<first.json)" 'a user who is no administrator gets the same bytes'

workers=(events.3f2b8c1e-77aa-4c0d-9b1e-5d6f7a8b9c0d host.pidbox brief delay)
delay='"x-message-ttl": 7200000, "x-expires": 7210000'
declare_queue brief '{"durable": true, "arguments": {"x-expires": 300000}}'
declare_queue delay "{\"durable\": true, \"arguments\": {$delay, \"x-dead-letter-exchange\": \"z\"}}"
declare_queue lasting "{\"durable\": true, \"arguments\": {$delay}}"
api POST "bindings/$vhost/e/z/q/delay" '{}'
declare_queue "${workers[0]}" '{"durable": true, "auto_delete": true}'
declare_queue "${workers[1]}" '{"durable": true, "auto_delete": true, "arguments": {"x-expires": 900000}}'
declare_queue fixed '{"durable": true, "auto_delete": true}'
api POST "bindings/$vhost/e/z/q/${workers[0]}" '{}'
run "$lilyq" export --url "$url" "${managed[@]}"
is "$(jq -c '[.queues[].name], (.bindings | length)' <<<"$out")" $'["fixed","lasting","plain","work"]\n3' \
    "workers' temporary queues are left out, but not every one that deletes itself"
for queue in "${workers[@]}"; do
    has "$err" "queue '$queue' of vhost '$vhost' is left out" 'with a warning'
done
api DELETE "queues/$vhost/fixed"
api DELETE "queues/$vhost/lasting"
on_broker sync -n --owns-vhost first.json
exits 0 'sync leaves them alone'

declare_queue work.lilyq-migrate '{"durable": true}'
run "$lilyq" export --url "$url" "${managed[@]}"
is "$out" "$(<first.json)" 'the temporary queue of a migration is left out'
has "$err" "export again when its migration has finished" 'with a warning'

if at_least 3.11; then
    api PUT "vhosts/$vhost" '{"default_queue_type": "quorum"}'
    is "$("$lilyq" export -q --url "$url" "${managed[@]}" | jq -r '.queues[0].arguments["x-queue-type"]')" \
        classic "a queue that is older than the vhost's default type names its own"
fi

new_vhost
imported "$(<first.json)"
is "$("$lilyq" export -q --url "$url" "${managed[@]}" | anywhere -)" "$(anywhere first.json)" \
    "the broker's import of an export gives the same bytes"

echo '{"lilyq_owner": "shop", "queues": [{"name": "brief", "arguments": {"x-expires": 300000}}]}' >brief.json
on_broker sync --yes brief.json
on_broker export
has "$out" '"brief"' 'a queue that soon expires is exported if an owner has deployed it'

rabbitmqctl() {
    node_ctl "$@" >>ctl.out
}

for way in AMQP HTTP; do
    staging="-it's \$$way-$$"
    at_exit "api DELETE vhosts/$(encoded "$staging" | sed "s/'/%27/")"
    words=(--vhost="$staging" --from-vhost "$source_vhost" first.json)
    [[ $way == AMQP ]] && apply --no-policies "${words[@]}"
    [[ $way == HTTP ]] && apply "${managed[@]}" "${words[@]}"
    exits 1 "a missing vhost fails over $way"
    eval "$(sed -n 's/.*to create it: //p' <<<"$err")"
    apply "${managed[@]}" "${words[@]}"
    exits 0 'and its advice works'
done
is "$("$lilyq" export -q --url "$url" --vhost="$staging" "${managed[@]}" | anywhere -)" \
    "$(anywhere first.json)" 'apply of an export gives the same bytes'

jq '.queues[0].arguments["x-max-length"] = 7 | del(.bindings[0])' first.json >second.json
words=(--url "$url" "${managed[@]}" --vhost="$staging" --from-vhost "$source_vhost")
run "$lilyq" migrate "${words[@]}" --publishers-stopped second.json
exits 0 'migrate takes --from-vhost'
run "$lilyq" prune "${words[@]}" --expect 0 --against first.json second.json
exits 0 'and so does prune'
run "$lilyq" diff "${words[@]}" second.json
exits 0 'which leaves staging in sync'
run "$lilyq" diff --url "$url" "${managed[@]}" --vhost "$source_vhost" -o json first.json
is "$(jq -c '[.findings[].name]' <<<"$out")" '["work.lilyq-migrate"]' 'and the source as it was'

run "$lilyq" export --url "$url"
like "$status $out$err" "^2 lilyq: the management API is needed" 'AMQP cannot list a vhost'
"$lilyq" export --url "$url" "${managed[@]}" >/dev/full 2>full.err
like "$? $(<full.err)" '^1 .*No space left' 'a full disk is a failure'

# A stream's x-max-age in another unit is a difference only if the broker says so.
for ages in 24h:1D 30D:1M 365D:1Y 12M:1Y; do
    new_vhost
    jq -n --arg age "${ages#*:}" '{exchanges: [],
        queues: [{name: "log", arguments: {"x-queue-type": "stream", "x-max-age": $age}}]}' >age.json
    declare_log='channel.queue_declare("log", durable=True,
        arguments={"x-queue-type": "stream", "x-max-age": sys.argv[2]})'
    pika "$declare_log" "${ages%:*}"
    wanted='3 3 4 4 4'
    pika "$declare_log" "${ages#*:}" 2>/dev/null && wanted='0 0 0 0 0'
    api GET definitions >all.json
    run "$lilyq" diff --definitions all.json --vhost "$vhost" age.json
    found=$status
    for command in diff 'apply --dry-run' apply 'sync --yes'; do
        read -ra words <<<"$command"
        on_broker "${words[@]}" age.json
        found+=" $status"
    done
    is "$found" "$wanted" "with the ages $ages, a diff of an export and each command agree with the broker"
done

done_testing
