#!/bin/bash
#
# lilyq lint --all-queues on definitions: findings, formats and options.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/lib/routes.sh
. "$root/tests/lib/routes.sh"

to='dead-letter-exchange= dead-letter-routing-key'

lint() {
    run "$lilyq" lint --all-queues --definitions rabbit.json "$@"
}

# reports FINDINGS NAME [OPTION...]
reports() {
    lint -o json "${@:3}"
    is "$(jq '[.findings[] | select(.ignored == null) | "\(.code):\(.queue)"] |
        join(" ")' "$out_file")" "\"$1\"" "$2"
}

# The same for the topology on standard input.
finds() {
    "$root/tests/lib/definitions" >rabbit.json
    reports "$@"
}

edit() {
    jq "$1" rabbit.json >edited.json && mv edited.json rabbit.json
}

check_route() {
    finds "$4" "$1"
}
each_route check_route

# --- sound topologies ---------------------------------------------------------

for name in documented external overflow plain punctuation quorum; do
    cp "$root/tests/data/plan/$name/definitions.json" rabbit.json
    lint --fail-on note --ignore LQ001,LQ016
    exits 0 "the plan '$name' has only the warnings of v2"
done
cp "$root/tests/data/plan/shared/definitions.json" rabbit.json
lint --fail-on note --ignore LQ001,LQ016 --ignore LQ007:orders.paid.dlq.v2 \
    --ignore LQ012,LQ013:complaints --ignore LQ008
exits 0 "the plan 'shared' has the findings of its entries besides"
finds '' 'a delayed publish may reach all subscribers' <<END
exchange events fanout
queue delay.5m message-ttl=300000 dead-letter-exchange=events
queue billing
queue mail
binding events - billing
binding events - mail
END
finds '' "Spring Cloud Stream's DLQ with a TTL is a waiting queue" <<END
exchange orders topic
exchange DLX direct
queue orders.billing dead-letter-exchange=DLX dead-letter-routing-key=orders.billing
queue orders.billing.dlq message-ttl=5000 dead-letter-exchange=
binding orders # orders.billing
binding DLX orders.billing orders.billing.dlq
END
finds '' "Celery's delay levels are sound" <<END
exchange celery_delayed_0 topic
exchange celery_delayed_delivery topic
queue celery_delayed_0 message-ttl=1000 dead-letter-exchange=celery_delayed_delivery
queue celery
binding celery_delayed_0 *.1.# celery_delayed_0
binding celery_delayed_delivery #.celery celery
END
finds '' 'words count as a whole, and a stream does not dead-letter' <<END
queue deadline message-ttl=5
queue payment.failed max-length=5
queue log queue-type=stream
policy p ^log dead-letter-exchange=gone
END

# --- unknown ------------------------------------------------------------------

finds LQ056:delay:1s "rascal's retries depend on a CC header" <<END
exchange delay topic
exchange retry topic
queue invoice
queue delay:1s message-ttl=1000 dead-letter-exchange=retry
binding delay delay.1s delay:1s
binding retry invoice.# invoice
END
finds LQ056:work 'two policies of one priority leave the route open' <<END
queue work
queue one
queue two
policy a work $to=one
policy b work $to=two
END
finds LQ056:work 'so does an exchange of a plugin' <<END
exchange dlx x-custom
queue work dead-letter-exchange=dlx
queue parked
binding dlx - parked
END
edit '.exchanges[0].type = "headers" | .bindings[0].arguments = {kind: "a"}'
reports LQ056:work 'and a binding by headers'
edit 'del(.exchanges, .bindings)'
reports LQ056:work 'and a file with queues only'

# --- not as intended ----------------------------------------------------------

finds LQ057:dead-letters 'nothing feeds the dead-letter queue' <<END
exchange dlx fanout
queue work
queue dead-letters
binding dlx - dead-letters
END
edit '.exchanges += [{name: "in", vhost: "/", type: "direct",
    arguments: {"alternate-exchange": "dlx"}}]'
reports '' 'but an alternate exchange may'
finds '' 'and consumers publish to an exchange for errors' <<END
exchange errors topic
queue work
queue shop.errors
binding errors # shop.errors
END
finds 'LQ058:a LQ058:b LQ058:c' 'misspelt arguments are found, not custom ones' <<END
queue a deadletter-exchange=dlx
queue b Message_TTL=5
queue c dead-letter-exchnage=dlx
queue d max-retries=3 dead-letter-queue=a max-priority=5 queue-mode=lazy
END

# says TEXT NAME: the last report has a finding with this text
says() {
    has "$(jq -r '.findings[].text' "$out_file")" "$1" "$2"
}

"$root/tests/lib/definitions" <<<'queue q' >rabbit.json
mapfile -t keys < <(sed -nE 's/^VALUE\("([a-z-]+)", [^,]*OF_POLICY.*/\1/p' \
    "$root/lib/core/model/values.def" | sort -u)
edit ".queues[0].arguments = {$(printf '"%s": 1,' "${keys[@]}") own: 1}"
lint -o json
is "$(jq -r '.findings[] | select(.severity == "error").text' "$out_file" | cut -d "'" -f 2)" \
    dead-letter-exchange 'of the policy keys as arguments, only the dead-letter route is an error'
is "$(jq -r '.findings[].text' "$out_file" | cut -d "'" -f 2 | sort | paste -sd ' ')" \
    "${keys[*]}" 'but each is found'
says "'expires': did you mean 'x-expires'?" 'with the argument that was meant'
says "'max-age': a classic queue has no 'x-max-age'" 'unless the broker would refuse it'
says "'ha-mode' is only a policy key" 'or there is none'
says "only exchanges have 'alternate-exchange'" 'or it is not for queues'
finds '' 'the right arguments of exchanges are not reported' <<END
exchange a direct alternate-exchange=b
exchange b x-consistent-hash hash-property=message_id x-expires=5
queue log queue-type=stream
binding b 1 log
END
edit '.exchanges[0].arguments = {"x-alternate-exchange": "b", "federation-upstream": "u"} |
    .queues[0].arguments["max-age"] = "7D"'
reports 'LQ058:log LQ058:null LQ058:null' 'streams and exchanges are checked too'
says "did you mean 'x-max-age'?" 'a stream has x-max-age'
says "did you mean 'alternate-exchange'?" 'and an exchange has alternate-exchange'
edit '.policies = [{name: "p", vhost: "/", pattern: "^log$", "apply-to": "queues",
    definition: {"max-age": "7D"}}] | .exchanges = []'
reports LQ068:log 'a policy mends the argument, but its age limit goes by segments'
says "(max-age = 7D in policy 'p')" 'which names the policy'
finds LQ068:large 'smaller segments end that finding' <<END
queue large queue-type=stream max-age=1D
queue small queue-type=stream max-age=1D stream-max-segment-size-bytes=1000000
END
finds '' 'before 4.3, a nack counts' --broker-version 4.2 --ignore LQ049 <<END
queue set queue-type=quorum delivery-limit=4
queue default queue-type=quorum
queue endless queue-type=quorum delivery-limit=-1
END
reports LQ067:set 'on 4.3 it does not, which matters where a limit is set' \
    --broker-version 4.3 --ignore LQ049
finds 'LQ047:work LQ059:work LQ056:work' 'a dead-letter policy may tie' <<END
queue work
policy dlx . dead-letter-exchange=gone
policy cap . max-length=5
END
edit '.policies[1].priority = 9'
reports LQ059:work 'or be outranked'
finds 'LQ063:work LQ056:work' 'an invalid queue beside a tie' \
    --broker-version 4.2 --ignore LQ049 <<END
queue work queue-type=quorum queue-mode=lazy
policy few . max-length=5
policy many . max-length=9
END
is "$(grep -c 'wins a tie\|win their ties' <<<"$out")" 0 'is invalid whichever policy wins'
finds 'LQ060:a LQ060:b' 'a fanout exchange fills every dead-letter queue' <<END
exchange dlx fanout
queue a dead-letter-exchange=dlx dead-letter-routing-key=a
queue b dead-letter-exchange=dlx dead-letter-routing-key=b
queue a.dlq
queue other
binding dlx a a.dlq
binding dlx b other
END
lint
is "$(grep -c LQ060 "$out_file")" 1 'the text has that once'
has "$out" "the same applies to 'b'" 'and names the other queue'
edit '.bindings[1].routing_key = ""'
reports '' 'an archive of all dead letters is no fault'
finds LQ061:work.delay "one queue's delay reaches all subscribers" <<END
exchange events fanout
queue work
queue other
queue work.delay message-ttl=100 dead-letter-exchange=events
binding events - work
binding events - other
END
finds '' 'two durable queues keep dead letters' <<END
exchange dlx fanout
queue work.dlq
queue watcher
queue work dead-letter-exchange=dlx
binding dlx - work.dlq
binding dlx - watcher
END
edit '.queues[1].durable = false'
reports '' 'so does one'
edit '.queues[0].durable = false | del(.bindings[1])'
reports LQ062:work.dlq 'but not none'

# --- settings -----------------------------------------------------------------

finds 'LQ055:native LQ049:none' 'before 4.0, -1 is a limit and 20 is not' <<END
queue native queue-type=quorum delayed-retry-min=5 $to=parked
queue none queue-type=quorum delivery-limit=-1
queue parked queue-type=quorum
queue plain queue-type=quorum
END
reports 'LQ016:parked LQ049:plain' 'the option overrides the version' --broker-version 4.3
edit 'del(.rabbit_version)'
reports 'LQ056:native LQ016:parked LQ049:plain' 'which may be unknown'
finds LQ050:work "a policy's overflow wins on a quorum queue" <<END
queue work queue-type=quorum dead-letter-strategy=at-least-once overflow=reject-publish $to=parked
queue parked
policy p ^work overflow=drop-head
END
finds 'LQ048:work LQ040:work.dlq LQ052:work.dlq LQ001:work.wait LQ051:work.wait LQ053:work.wait' \
    'all findings of a queue are listed' <<END
queue work message-ttl=9000 max-length=5 overflow=reject-publish $to=work.wait
queue work.wait message-ttl=5 expires=9 max-length-bytes=9000 $to=work
queue work.dlq max-length=5
policy p dlq expires=9
END

# --- formats and options ------------------------------------------------------

cp "$out_file" first.json
ok 'the document fits its schema' /usr/bin/python3 -m jsonschema -i first.json \
    "$root/man/schema/lilyq-lint.schema.json"
edit '.queues |= reverse'
lint -o json
same "$out_file" first.json 'the order of the input does not matter'
lint
exits 3 'an error fails'
has "$out" "rabbit.json: error: LQ048 queue 'work': " 'the text names the queue'
has "$out" "'work' -> 'work.wait' -> 'work'" 'and the cycle'
lint -o junit
is "$(grep -c '<testcase' "$out_file") $(grep -c '<failure' "$out_file")" '4 3' \
    'JUnit has a test for each queue'
lint -o github
is "$(grep -c '^::.* file=rabbit.json' "$out_file")" 6 'GitHub gets each finding'
lint -o sarif --fail-on error --ignore LQ001,LQ048 --ignore 'LQ040,LQ052:*.dlq'
exits 0 'accepted errors do not fail'
is "$(jq -c '[.runs[0].results[] | select(.suppressions) |
    .locations[0].logicalLocations[0].name]' "$out_file")" \
    '["work","work.dlq","work.dlq","work.wait"]' 'SARIF has them as suppressed'
lint --fail-on error --ignore LQ001,LQ040 --ignore LQ048:other
exits 3 'accepting a finding of another queue hides nothing'
has "$out" "LQ032 'LQ048:other' is ignored" 'and is reported'
lint --ignore LQ999 --ignore LQ048:
like "$status $out$err" "^2 .*'LQ999'.*'LQ048:'" 'all bad values are refused'
run "$lilyq" lint rabbit.json --vhost / -o json
is "$status $(jq -c '[.findings[] | .code, .queue]' "$out_file")" \
    "3 $(jq -c '[.findings[] | .code, .queue]' first.json)" 'the file may be the input'
run "$lilyq" lint rabbit.json --fail-on error --ignore LQ001,LQ040,LQ048
like "$status $out" '^0 rabbit.json:[0-9]+' 'findings then have lines, and can be accepted'
cp rabbit.json before.json
lint -o json
has "$(jq -r '.findings[] | select(.code == "LQ040").advice' "$out_file")" \
    'a copy of the policy without that key' "the advice keeps a policy's other settings in force"
edit '.policies += [.policies[0] | .name = "copy" | .priority += 1 | del(.definition.expires)]'
lint -o json
is "$(jq -c '[.findings[].code | select(. == "LQ040" or . == "LQ048")]' "$out_file")" \
    '["LQ048"]' 'and ends the finding'
mv before.json rabbit.json
"$lilyq" init | sed '/^owner/a policies = no' >quorum.ini
run "$lilyq" lint rabbit.json quorum.ini -o junit
like "$out" 'LQ016:.*LQ048:' 'entries beside it are checked too'
run "$lilyq" lint quorum.ini
is "$(grep '^    ' "$out_file" | sort -u | cut -d , -f 1)" "    remove 'policies = no' from [broker]" \
    "init's file without policies gets one advice"
sed -i '/^policies = no/d' quorum.ini
run "$lilyq" lint quorum.ini
is "$status $(wc -l <"$out_file")" '0 1' 'which works'
lint --only work
exits 2 'so are options for entries'
run "$lilyq" lint --definitions rabbit.json
like "$status $err" "^3 .*assuming '--all-queues'" 'definitions alone are enough'
run "$lilyq" lint --all-queues
like "$status $err" '^2 .*--management-url' 'but some source is needed'
finds $'LQ047:a\\u001b[2J' 'JSON has a name as it is' <<<$'queue a\e[2J dead-letter-exchange=\e'
lint
hasnt "$out" $'\e' 'and text escapes it'

done_testing
