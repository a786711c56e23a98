#!/bin/bash
#
# The origin, selection, groups, bodies and audit of other frameworks' messages.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

management=(--management-url "http://127.0.0.1:$BROKER_API_PORT")

# dlq VERB QUEUE ARGUMENT...
dlq() {
    run "$lilyq" dlq "$1" --url "$url" --dlq "${@:2}"
}

# selects IDS QUEUE ARGUMENT...
selects() {
    dlq show "${@:2}" -o json
    is "$(jq -c '[.letters[].message_id] | sort | join(" ")' <<<"$out")" "\"$1\"" "${*:3}"
}

# conforms SCHEMA FILE...
conforms() {
    local -r files=("${@:2}")
    run /usr/bin/python3 -m jsonschema "${files[@]/#/-i}" "$root/man/schema/lilyq-dlq-$1.schema.json"
    exits 0 "the schema of $1 holds"
}

fits() {
    is "$(jq -Rn '[inputs | length] | max | . > 40 and . <= 80' <<<"$out")" true "$1 fit 80 columns"
    hasnt "$out" $'\e' 'and have no control character'
}

new_vhost
/usr/bin/python3 "$root/tests/dlq/foreign_messages.py" "${url/@/:$(encoded "$BROKER_PASSWORD")@}" ||
    bail_out 'the messages were not published'

dlq show errors -o json
cp "$out_file" errors.json
is "$(jq -r '.letters[] | "\(.message_id): \(.origin.queue), \(.reason)"' errors.json | sort)" \
    'celery: Sales, delivery_limit
expired: slow, expired
masstransit: submit, Timeout
nservicebus: Sales, No stock
plain: null, null
rascal: Sales, No stock
rejected: work, rejected
skipped: submit, dead-letter
spring: null, Timeout, after 30 s
waited: null, expired' 'the origin is the work queue, and never a waiting queue'
is "$(jq -r '.letters[] | select(.died_at_source == "header").died_at' errors.json)" \
    $'2024-03-01T10:00:00.123Z\n2024-03-02T10:00:00.406Z' 'frameworks record the time'
dlq show errors
like "$out" 'spring +unknown +amq.topic/invoice.due +Timeout' 'a route replaces an unknown queue'
hasnt "$out$err" refused 'there is no verdict without an entry'

selects 'masstransit rejected skipped' errors --from-queue work --from-queue submit
selects '' errors --from-queue hold
selects spring errors --from-queue invoices "${management[@]}"
is "$(jq -r '.letters[].origin.queue' <<<"$out")" invoices 'bindings reveal the queue of a route'
selects 'nservicebus plain' errors --message-id plain,nservicebus
selects 'masstransit spring' errors --reason 'Time*'
selects masstransit errors --reason System.TimeoutException
selects spring errors --reason 'Timeout, after 30 s'
selects masstransit errors --before 2024-03-02
selects 'plain spring' errors --header tenant
selects 'plain spring' errors --header tenant=a,b --header tenant=c
selects '' errors --header tenant=a
selects '' errors --header tenant=a,b --header urgent
selects plain errors --header urgent=true --header level=-3 --header price=1.25
selects nservicebus errors --header NServiceBus.Retries=3
selects rascal errors --header rascal.error.code=E42
selects rejected errors --header x-death.queue=hold
dlq show errors --header =3
exits 2 'a header needs a name'

dlq show errors --group-by origin
like "$out" $'REASON\n +3 +[0-9]+ d +[0-9]+ d +Sales +\\(several\\)' 'the largest group is first'
dlq show errors --group-by reason --from-queue Sales -o json
is "$(jq -c '[.groups[] | .key, .messages]' <<<"$out")" '["No stock",2,"delivery_limit",1]' \
    'groups count the selected messages'
cp "$out_file" groups.json
conforms groups groups.json
dlq show errors --group-by reason --body
exits 2 'groups have no bodies'

dlq show odd --message-id odd -o json
is "$(jq -c '[.letters[].origin.queue] | [length, unique]' <<<"$out")" '[7,[null]]' \
    'invalid headers name no queue'
printf -v command '%q ' "$lilyq" dlq show -q --no-color --url "$url" --dlq odd
out=$(SHELL=$BASH script -qec "stty cols 80; $command" /dev/null </dev/null | tr -d '\r')
fits 'on a terminal, rows'
has "$out" $'\n  reason: ' 'and the rest is below them'
dlq show odd --group-by reason
fits groups
has "$out" '... and 6 messages in 6 more groups' 'all messages are counted on one screen'
dlq show odd --group-by reason -o json
dlq show odd --reason "$(jq -r '.groups[-1].key' <<<"$out")" -o json
is "$(jq '.letters | length' <<<"$out")" 1 'a key that is escaped and cut selects its group'

selects 'gzip largest members mislabelled raw unlabelled zlib' bodies --match /country=DE
has "$err" "could not read 4 of 12 bodies (1 not valid gzip or deflate, 1 over 16 MiB when \
decompressed, 1 in an unsupported encoding, 1 not JSON)" 'unreadable bodies are counted'
dlq show bodies --message-id gzip,truncated --body --audit audit.jsonl
has "$out" '    {"country":"DE"}' '--body decompresses'
has "$err" 'could not read 1 of 2 bodies' 'and counts unreadable bodies too'
dlq show bodies --limit 1 --body -o json
is "$(jq -r '.letters[] | .decompressed_body, .message.body.base64[:4]' <<<"$out")" \
    $'{"country":"DE"}\nH4sI' 'JSON has both forms of a body'
cp "$out_file" bodies.json
conforms show errors.json bodies.json

dlq show bodies --audit audit.jsonl
dlq export bodies --limit 1 --match /country=DE --audit audit.jsonl
dlq export bodies --limit 1 --audit audit.jsonl --output-file export.jsonl
dlq discard errors --dry-run --match /a=1 --audit audit.jsonl
is "$(jq -r '"\(.verb) \(.result) \(.first)-\(.last)"' audit.jsonl)" 'show read 1-1
show read 2-2
match searched 1-1
export read 1-1
export read 1-1
match searched 1-10' 'the audit records every read of bodies'
is "$(jq -s '.[0].digest' audit.jsonl)" "$(jq .digest export.jsonl)" 'and identifies the message'
hasnt "$(<audit.jsonl)" country 'without its content'
run "$lilyq" dlq verify audit.jsonl
exits 0 'the audit verifies'
split -l 1 audit.jsonl line-
conforms audit line-*
for option in --body --match=/country=DE; do
    dlq show bodies --limit 1 "$option" --audit missing/audit.jsonl
    exits 1 "$option fails if the audit cannot be written"
    is "$out" '' 'and shows nothing'
done

dlq discard errors --header urgent --expect 1
exits 0 'discard selects in the same way'
dlq replay errors --from-queue invoices,submit,Sales --expect 6 --allow-no-consumer "${management[@]}"
exits 0 'and so does replay'
for name in invoices submit Sales; do
    dlq export "$name"
    jq -c '.message.properties.headers | map(select(.name | startswith("x-lilyq") | not)) |
        walk(if type == "array" then sort_by(.name) | from_entries else . end)' <<<"$out"
done >headers
is "$(<headers)" '{"tenant":"a,b"}
{"MT-Fault-Address":"rabbitmq://localhost/v/faults"}
{}
{"NServiceBus.MessageId":"nservicebus"}
{"rascal":{"originalQueue":"Sales"}}
{"id":"1","retries":0,"task":"add"}' 'a replay resets failure headers and retry counters only'

done_testing
