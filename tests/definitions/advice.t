#!/bin/bash
#
# What diff says about temporary queues, and about an exchange that differs.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

compare() {
    run "$lilyq" diff --url "$url" "${managed[@]}" "$@"
}

# temporary QUEUE...: declares their temporary queues
temporary() {
    for name; do
        declare_queue "$name.lilyq-migrate" '{"durable": true}'
    done
}

# named: how many temporary queues the last run named
named() {
    grep -o "'[^' ]*[.]lilyq-migrate'" <<<"$out $err" | sort -u | wc -l
}

jq -n '{exchanges: [{name: "in", type: "direct"}], queues: [{name: "a"}, {name: "b"}],
        bindings: [{source: "in", destination: "a", routing_key: "a"}]}' >base.json
deploy .
temporary a
pika 'channel.basic_publish("", "a.lilyq-migrate", "kept")'
write '.queues[0].name = "renamed" | .bindings = []'
apply d.json "${managed[@]}"
compare d.json
exits 0 'the temporary queue of a queue that the file lacks is no drift'
like "$err" "'a.lilyq-migrate'.*'lilyq migrate'.*with the file that has queue 'a'" \
    'but is named, with the way out'
run "$lilyq" migrate --url "$url" "${managed[@]}" --no-confirm before.json
is "$status $(pika 'print(channel.basic_get("a")[2].decode())')" '0 kept' 'which brings the messages back'
compare before.json
is "$status $(named)" '0 0' 'and ends the warning'

temporary a b c d e f
for option in --no-owns-vhost --owns-vhost --only=a; do
    compare "$option" before.json
    is "$status $(named)" '3 6' "diff $option names every temporary queue"
done
run "$lilyq" diff --url "$url" before.json
is "$(named)" 2 "and over AMQP, those of the file's queues"

new_vhost
queue work >lilyq.ini
apply lilyq.ini
temporary other other.retry.v2.5ms
compare lilyq.ini
is "$status $(named)" '0 2' "beside entries, another team's are named and no drift"
like "$err" "'other.retry.v2.5ms.lilyq-migrate'[^']* return by themselves" 'that of a bucket needs no run'
mapfile -t queues < <("$lilyq" plan -q -o definitions lilyq.ini | jq -r '.queues[].name')
temporary "${queues[@]}"
compare lilyq.ini
is "$status $(named)" "3 $((${#queues[@]} + 2))" "an entry's own are drift, each with its name"

deploy "$(policy dead '^b$' 0 '"dead-letter-exchange": "in"')
    | $(policy rest '^by-policy$' 0 '"alternate-exchange": "in"')"'
    | .queues += [{name: "delay", arguments: {"x-dead-letter-exchange": "in"}}]
    | .exchanges += [{name: "by-policy", type: "topic"},
                     {name: "by-argument", type: "topic", arguments: {"alternate-exchange": "in"}}]'
api POST "bindings/$vhost/e/in/q/b" '{"routing_key": "theirs"}'
jq '.exchanges[0].type = "topic"' before.json >d.json
for command in diff apply; do
    run "$lilyq" "$command" --url "$url" "${managed[@]}" d.json
    for risk in "dead letters of queue '"{b,delay}"'" \
        "unroutable messages of exchange 'by-"{policy,argument}"'" "with key 'theirs'"; do
        has "$out $err" "$risk" "$command names what an exchange's deletion risks: $risk"
    done
    unlike "$out $err" "of queue 'a'|delete the exchange" 'but no other queue, and no recipe'
done

no_password_shown
done_testing
