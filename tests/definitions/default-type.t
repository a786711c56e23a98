#!/bin/bash
#
# A new default queue type: the delay queues that it would harm, the warning of 406, and export.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

at_least 3.11 || skip_all 'this broker has no default queue type'

delays='"x-message-ttl": 600000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "jobs"'
expires='"x-expires": 700000'

# client_declares QUEUE ARGUMENTS [KEYWORD=VALUE]: as a client does that sends no type
client_declares() {
    pika "channel.queue_declare('$1', durable=True, arguments={$2}, ${3:-})"
}

default_type() {
    api GET "vhosts/$vhost" | jq -r '.default_queue_type // "classic" | sub("undefined"; "classic")'
}

# wants TYPE [FILTER]: d.json gives $vhost that default, and the classic queue 'jobs'
wants() {
    jq -n --arg vhost "$vhost" --arg type "$1" '
        def queue(name; type): {vhost: $vhost, name: name, durable: true, arguments: {"x-queue-type": type}};
        {vhosts: [{name: $vhost, default_queue_type: $type}], queues: [queue("jobs"; "classic")]} | '"${2:-.}" >d.json
}

# whole COMMAND [ARGUMENT...]: for d.json; sets $said, with the lines joined
whole() {
    on_broker "$1" --whole-file d.json "${@:2}"
    said=$(tr -s ' \n' ' ' <<<"$out $err")
}

new_vhost
client_declares jobs ''
client_declares later "$delays, $expires"
wants quorum '.queues[0].arguments = {}'
for command in 'sync --yes' 'sync --yes --live --publishers-stopped --expect 0-99' 'sync --preview' \
    'sync --dry-run --create-vhost'; do
    # shellcheck disable=SC2086 # several words
    whole $command
    like "$status $said" "^4 .*can lose messages.*'later'.*--force-default-type" "refused: $command"
done
is "$(default_type) $(api GET "queues/$vhost/jobs" | jq -r .type)" 'classic classic' 'nothing was written'
for type in quorum rabbit_quorum_queue stream; do
    wants "$type"
    whole apply --update
    like "$status $said" "^4 .*can lose messages.*'later'" "apply refuses $type"
done
wants quorum
sed "s/\"$vhost\"/\"staging\"/" d.json >staging.json
on_broker sync --yes --whole-file --from-vhost staging --vhost "$vhost" staging.json
is "$(default_type)" classic 'nor does the file of another vhost set it'
whole diff
has "$said" 'a default of quorum loses the messages of delay queues' 'diff names the hazard with its advice'
wants quorum ".queues += [queue(\"later\"; \"classic\") | .arguments += {$delays, $expires}]"
whole sync --dry-run
like "$status $said" "^3 .*check 'later'.* deleted with its messages" 'a delay queue in the file gets a warning'

wants quorum
whole sync --dry-run --force-default-type -o json
echo "$out" >steps.json
on_broker sync --steps steps.json d.json
is "$status $(default_type)" '0 quorum' 'saved steps keep --force-default-type'
wants quorum '.vhosts[0].description = "new"'
whole sync --yes
unlike "$status $said" '^[^0]|delay queue' 'a default that is set already is no obstacle'
client_declares sooner "$delays, $expires"
wants classic
whole apply --update
is "$status $(default_type)" '0 classic' 'nor is the way back refused'

new_vhost
for name in jobs kept converted removed unlisted; do
    client_declares "$name" ''
done
client_declares brief "$delays, $expires" auto_delete=True
client_declares mqtt-subscription-a "$expires"
wants classic 'del(.vhosts) | .queues += [queue("removed"; "classic")]'
mv d.json before.json
wants quorum '.queues += [queue("kept"; "classic"), queue("converted"; "quorum")]'
api PUT "policies/$vhost/idle" '{"pattern": "unlisted|later", "definition": {"expires": 700000}}'
whole sync --dry-run --against before.json --publishers-stopped -o json
exits 3 'auto-delete queues, those of plugins and an expiry of work queues are no obstacle'
warned=$(jq -r '.warnings[] | select(test("first give"))' <<<"$out")
like "$warned" "'kept'.*'unlisted'|'unlisted'.*'kept'" 'the warning of 406 names the queues that stay classic'
unlike "$warned" "'converted'|'removed'|'brief'" 'and no others'
has "$out" 'Symfony and Laravel declare them on demand' 'the hazard is named while no delay queue exists'
client_declares later "$delays"
wants quorum
whole sync --dry-run
like "$status $said" "^4 .*can lose messages.*'later'" 'a policy can give a delay queue its expiry'

new_vhost
client_declares jobs ''
pika "channel.exchange_declare('delays', durable=True)"
wants quorum
whole sync --yes
like "$status $said" "^4 .*the queues of exchange 'delays'.*--force-default-type" \
    'an exchange for delays is an obstacle while no retry waits'
whole sync --yes --force-default-type
is "$status $(default_type)" '0 quorum' 'until the type is forced'
echo '{"exchanges": [], "queues": [{"name": "jobs", "durable": true}]}' >untyped.json
on_broker diff untyped.json
like "$status $(tr -s ' \n' ' ' <<<"$out")" "^0 .*'jobs'.*default of the vhost.*406" \
    'diff names a classic queue that the file leaves to the new default'
jq '.queues[0].arguments["x-queue-type"] = "classic"' untyped.json >typed.json
on_broker diff typed.json
unlike "$status $out" '^[^0]|406' 'until the file has its type'

new_vhost
api PUT "vhosts/$vhost" '{"description": "the shop"}'
client_declares jobs ''
client_declares ranked '"x-max-priority": 3'
client_declares later "$delays, $expires, \"x-queue-type\": \"classic\""
wants quorum
whole sync --dry-run
if at_least 4.0; then
    exits 4 'the broker does not show that a client has typed its delay queue'
else
    exits 3 'a delay queue that its client has typed is no obstacle'
fi
on_broker export --to-quorum
hasnt "$err" --default-type 'export does not recommend the default beside a delay queue'
on_broker export --to-quorum --default-type
like "$(jq .vhosts <<<"$out") $err" "^null .*stays as it is: .*'later'" 'nor write it'
on_broker export --to-quorum --default-type --force-default-type
has "$out" '"default_queue_type": "quorum"' 'unless it is forced'

api DELETE "queues/$vhost/later"
on_broker export --to-quorum
like "$(jq .vhosts <<<"$out") $err" "^null .*'--default-type' writes; but .*x-expires" 'otherwise it names the option'
on_broker export --to-quorum --default-type --whole-file
is "$(jq -c ".vhosts[] | select(.name == \"$vhost\").metadata | [.description, .default_queue_type]" <<<"$out")" \
    '["the shop","quorum"]' 'a whole file keeps the other settings'
on_broker export --to-quorum --default-type
echo "$out" >d.json
run "$lilyq" export --to-quorum --default-type d.json
is "$out" "$(<d.json)" 'a second conversion changes nothing'
echo '{"queues": [{"name": "jobs", "durable": true}]}' >anywhere.json
run "$lilyq" export --to-quorum --default-type anywhere.json
is "$status $out" '2 ' 'a file without a vhost cannot have the default'
run "$lilyq" export --to-quorum --default-type --vhost shop anywhere.json
is "$(jq -c '[.vhosts[].name, .queues[].vhost]' <<<"$out")" '["shop","shop"]' 'until --vhost names one'

/usr/bin/python3 -c 'import pika, sys
while True:
    try:
        channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
        channel.queue_declare("jobs", durable=True)
        channel.basic_consume("jobs", lambda *message: None)
        channel.start_consuming()
    except pika.exceptions.AMQPError:
        pass' "${url/@/:$BROKER_PASSWORD@}" &
worker=$!
at_exit "kill $worker 2>/dev/null"
is_consumed() {
    [[ $(api GET "consumers/$vhost" | jq length) == 1 ]]
}
wait_until 'the worker is listed' is_consumed
whole sync --yes --live --publishers-stopped
kill "$worker"
is "$status $(default_type)" '0 quorum' 'the export moves an unchanged application'
is "$(api GET "queues/$vhost" | jq -c 'map(.type)')" '["quorum","classic"]' 'and a priority queue stays classic'

done_testing
