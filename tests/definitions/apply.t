#!/bin/bash
#
# What apply of a definitions file refuses before its first write, and what it does not.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

new_vhost
jq -n '{exchanges: [{name: "in", type: "topic", arguments: {"alternate-exchange": "rest"}},
                    {name: "rest", type: "fanout", internal: true}],
        queues: [{name: "full", arguments: {owner: "a"}}, {name: "idle"}],
        bindings: [{source: "in", destination: "full", routing_key: "a.#"},
                   {source: "in", destination: "rest", destination_type: "exchange"}]}' >base.json
apply base.json
exits 0 'AMQP is enough for ordinary objects'
apply base.json
has "$err" ', new or not: ' 'and for repeating'
has "$err" "AMQP cannot compare 'owner'" 'which names what it cannot check'
write "(.[][]).vhost = \"$vhost\""
run "$lilyq" diff --url "${url%/*}" "${managed[@]}" d.json
has "$err" "vhost '$vhost' holds what is planned" "the file's only vhost is the default"

for options in '' "${managed[*]}"; do
    read -ra words <<<"$options"
    refused 4 "type is 'topic' there" '.exchanges[0].type = "direct"' "${words[@]}"
    refused 4 "alternate-exchange is 'rest'" '.exchanges[0].arguments[] = "b"' "${words[@]}"
    refused 4 'x-max-length is not set' '.queues[0].arguments."x-max-length" = 1' "${words[@]}"
    refused 4 "queue 'typo': is bound, but" '.bindings[0].destination = "typo"' "${words[@]}"
    refused 4 "creates no quorum queue with 'x-queue-mode'" '.queues += [{name: "q",
        arguments: {"x-queue-type": "quorum", "x-queue-mode": "lazy"}}]' "${words[@]}"
done
refused 4 "has no type 'x-none'" '.exchanges += [{name: "p", type: "x-none"}]' "${managed[@]}"
remedy='enable its plugin'
at_least 4.3 && remedy='its plugin is archived'
refused 4 "has no type 'x-delayed-message': $remedy" \
    '.exchanges += [{name: "p", type: "x-delayed-message"}]' "${managed[@]}"
refused 2 'a stream needs the management API' '.queues[1].arguments."x-queue-type" = "stream"'
refused 2 'setting policies needs the management API' "$(policy p idle 0 '"max-length": 1')"
refused 4 "does not know the key 'typo'" \
    "$(policy a none 1 'expires: 1') | $(policy b none 0 'typo: 1')" "${managed[@]}"
if at_least 4.0; then
    refused 4 "'ha-mode' is no policy key since RabbitMQ 4.0 ('lilyq export --to-quorum" \
        "$(policy p . 0 '"ha-mode": "all"')" "${managed[@]}"
fi

pika 'channel.queue_declare("other", durable=True, arguments={"x-queue-type": "quorum", "a\0b": 1})
channel.queue_declare("log", durable=True, arguments={
    "x-queue-type": "stream", "x-stream-max-segment-size-bytes": 4096})
for queue in ["full", "other", "log"] * 5:
    channel.basic_publish("", queue, "x" * 4096 if queue == "log" else "ten bytes.")'
apply base.json "${managed[@]}"
exits 0 "a NUL in a neighbour's argument key does not stop apply"

refused 4 "queue 'other', which has 5" "$(policy p other 0 '"max-length": 4')" "${managed[@]}"
refused 4 "messages from queue 'log'" "$(policy p log 0 '"max-age": "1s"')" "${managed[@]}"
refused 4 "'delivery-limit' would" "$(policy p other 0 '"delivery-limit": 1')" "${managed[@]}"
for key in expires max-length-bytes; do
    refused 4 "drop messages from queue 'full'" "$(policy p full 0 "\"$key\": 9")" \
        "${managed[@]}" --policies
done
write "$(policy p mine 0 'expires: 1')"
run pika 'channel.queue_declare("mine", exclusive=True)
channel.basic_publish("", "mine", "")
sys.exit(subprocess.call(sys.argv[2:]))' "$lilyq" apply --url "$url" "${managed[@]}" d.json
exits 4 'the messages of an exclusive queue count too'

rule=$(policy a-rule 'full|idle' 0 '"max-length": 1')
write "$rule | $(policy exception full 1 '"max-length": 5, "max-length-bytes": 1000')"
apply d.json "${managed[@]}"
exits 0 'limits that the messages fit in are set'
tight=$(policy exception full 1 '"max-length": 1, overflow: "reject-publish"')
# a classic queue would apply the limit while it still drops heads
refused 4 "'max-length' would" "$tight" "${managed[@]}" --policies
changed=$(policy exception full 1 'overflow: "reject-publish"')
refused 4 "change it with '--policies'" "$changed" "${managed[@]}"
run "$lilyq" diff --url "$url" "${managed[@]}" d.json
like "$err" 'lilyq sync .* d.json$' 'diff advises sync, which needs no such flag'
jq '{policies}' d.json >policies.json
run "$lilyq" diff --url "$url" policies.json
like "$status $err" '^2 .*AMQP shows no object' 'policies alone are never in sync over AMQP'
apply d.json --no-policies
exits 0 '--no-policies applies the rest'
apply d.json "${managed[@]}" --policies
exits 0 '--policies changes it'
write "$tight"
apply d.json "${managed[@]}" --policies
exits 0 'a queue that rejects publishes takes any limit'
refused 4 "would drop messages from queue 'full'" "$(policy exception none 1 '"max-length": 5')" \
    "${managed[@]}" --policies

route='"dead-letter-exchange": "", "dead-letter-routing-key"'
for target in idle other; do
    write "$(policy route full 2 "$route: \"$target\"")"
    apply d.json "${managed[@]}" --policies
    exits 0 "dead letters can be routed to the existing queue $target"
done
refused 4 "'dead-letter-routing-key' would" "$(policy p full 3 "$route: \"no\"")" "${managed[@]}"
refused 4 "'dead-letter-exchange' would" "$(policy p full 3 '"max-length": 9')" "${managed[@]}"
is "$(pika 'print(channel.queue_declare("full", passive=True).method.message_count)')" 5 \
    'every message is still there'

new_vhost
queue work 'queue_type = quorum' 'retry_attempts = 1' >lilyq.ini
write "$(policy p idle 0 '"max-length": 1')"' | .bindings += [
    {source: "in", destination: "work", routing_key: "w.*"},
    {source: "orders", destination: "idle", routing_key: "work"}]'
"$lilyq" plan -q --fail-on never lilyq.ini d.json >plan.json
apply plan.json lilyq.ini d.json "${managed[@]}" --policies --ignore LQ003:work
exits 0 'entries and definitions are applied together, from a saved plan'
run "$lilyq" diff --url "$url" "${managed[@]}" --policies --owns-vhost lilyq.ini d.json
is "$status $out" '0 ' 'and are in sync'
for command in plan apply diff; do
    words=(--url "$url" "${managed[@]}")
    [[ $command != plan ]] || words=()
    write ".bindings[1].arguments = {$command: 1}"
    run "$lilyq" "$command" -o json "${words[@]}" lilyq.ini d.json
    cp "$out_file" report.json
    ok "the JSON of $command follows its schema" /usr/bin/python3 -m jsonschema -i report.json \
        "$root/man/schema/lilyq-$command.schema.json"
done
node_ctl -q export_definitions - >ctl.json
run "$lilyq" diff --vhost "$vhost" --fail-on missing,different,unverified --definitions ctl.json
exits 0 'an export by rabbitmqctl verifies exchanges'
run "$lilyq" diff --vhost "$vhost" --definitions ctl.json base.json
has "$out" "? exchange 'rest'" 'but cannot show an internal one'

if at_least 3.11; then
    new_vhost
    api PUT "vhosts/$vhost" '{"default_queue_type": "quorum"}'
    apply base.json
    run "$lilyq" diff --url "$url" "${managed[@]}" base.json
    is "$status $out" '0 ' "the vhost's default queue type is no drift"
fi

no_password_shown
done_testing
