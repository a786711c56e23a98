#!/bin/bash
#
# dlq list finds the dead-letter queues of any topology, and those that entries
# had before they were imported. Lint sees who consumes from a waiting queue.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

management=(--management-url "http://127.0.0.1:$BROKER_API_PORT")
to='dead-letter-exchange= dead-letter-routing-key'

list() {
    run "$lilyq" dlq list --url "$url" "$@"
}

# publish QUEUE [PROPERTIES]
publish() {
    api POST "exchanges/$vhost/amq.default/publish" "$(jq -n --arg routing_key "$1" \
        --argjson properties "${2:-"{}"}" \
        '{$routing_key, $properties, payload: "x", payload_encoding: "string"}')" >/dev/null
}

fits_schema() {
    cp "$out_file" list.json
    ok 'the document fits its schema' /usr/bin/python3 -m jsonschema -i list.json \
        "$root/man/schema/lilyq-dlq-list.schema.json"
}

new_vhost
list --all-queues "${management[@]}" --fail-above 0
exits 0 'an empty vhost has no dead letters'
"$root/tests/lib/definitions" >all.json <<END
exchange dlx fanout
queue billing dead-letter-exchange=dlx
queue mail
queue attic max-length=4
binding dlx - attic
policy p ^mail$ dead-letter-exchange=dlx
queue jobs $to=jobs.dlq
queue jobs.dlq message-ttl=600000 $to=jobs
queue submit
queue submit_error
queue error
queue payment.failed
END
api POST "definitions/$vhost" \
    "$(jq '{exchanges, queues, bindings, policies} | del(.[][].vhost)' all.json)"
amqp-consume -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" -q jobs.dlq cat \
    >/dev/null 2>&1 &
at_exit "kill $! 2>/dev/null"
publish billing '{"expiration": "0"}'
publish mail '{"expiration": "0"}'
publish submit_error

deadline=$((SECONDS + patience))
until run "$lilyq" lint --all-queues --url "$url" "${management[@]}" &&
    [[ $out == *LQ054* ]] || ((SECONDS > deadline)); do
    pause 0.5
done
has "$out" "LQ054 queue 'jobs.dlq'" 'lint finds the consumer of a waiting queue'
until list --all-queues "${management[@]}" -o json &&
    [[ $err == *'3 messages'* ]] || ((SECONDS > deadline)); do
    pause 0.5
done
is "$(jq -c '.queues[] | [.name, .ready, .found_by] + .fed_by' "$out_file")" \
    '["attic",2,"routing","billing","mail"]
["error",0,"name"]
["submit_error",1,"name","submit"]' 'arguments, policies and names lead to the DLQs'
fits_schema
list --all-queues "${management[@]}" --fail-above 1
exits 3 'a queue above the threshold fails'
like "$out" 'attic +classic +2 .* 50 .*billing, mail.*submit \(by name\)' \
    'the table shows what feeds each queue'
list --all-queues "${management[@]}" --fail-above 2 -o prometheus
exits 0 'a queue at the threshold does not'
has "$out" 'queue="attic",dead_letter_queue="attic"} 2' 'metrics have the count'
list --all-queues "${management[@]}" --scan 9 -o json
is "$(jq -c '.queues[0].scan | [.undated, .reasons]' "$out_file")" \
    '[0,[{"reason":"expired","letters":2}]]' 'a scan reads the messages of all origins'
list --all-queues
like "$status $err" '^2 .*--management-url' 'AMQP alone cannot find queues'

"$lilyq" import -q --url "$url" "${management[@]}" --queue billing,mail >lilyq.ini 2>/dev/null
api DELETE "queues/$vhost/billing"
api DELETE "queues/$vhost/mail"
apply -q
exits 0 'the imported entries replace their queues'
list --fail-above 0
exits 3 'the old dead letters still fail the check, over AMQP'
like "$out" 'attic .* 2 .*former dead-letter queue' 'which names their queue'
queue submit >>lilyq.ini
list "${management[@]}" -o json
is "$(jq -c '[.queues, .former_queues] | map(map(.name))' "$out_file")" \
    '[["billing","mail","submit"],["attic","submit_error"]]' \
    'the management API also shows one that is named after an entry'
fits_schema
api DELETE "queues/$vhost/attic"
list --fail-above 0
exits 0 'a former queue may be deleted'
hasnt "$out" attic 'and is then left out'
echo '# lilyq:dlq' >>lilyq.ini
list
like "$status $err" "^2 lilyq.ini:[0-9]+: .*needs a queue name" 'the comment needs a name'

# --- without an entry file, and with --only -----------------------------------

mkdir empty && cd empty || exit 1
new_vhost
"$root/tests/lib/definitions" >all.json <<END
exchange errors topic
exchange logs topic
queue shop.errors
queue log.error
queue payment
queue payment-failed
queue payment-failed_error
queue mail $to=почта(1)
queue почта(1)
binding errors error.# shop.errors
binding logs error.# log.error
END
api POST "definitions/$vhost" \
    "$(jq '{exchanges, queues, bindings} | del(.[][].vhost)' all.json)"
publish shop.errors
list "${management[@]}" -o json --fail-above 0
is "$status $(jq -r '[.queues[].name] | join(" ")' "$out_file")" \
    '3 payment-failed_error shop.errors почта(1)' 'without a file, the vhost is listed'
LILYQ_MANAGEMENT_URL=${management[1]} LILYQ_URL=$url run "$lilyq" lint
like "$status $err" '^0 .*all-queues' 'and linted'
printf '[broker]\nurl = %s\nmanagement_url = %s\n' "$url" "${management[1]}" >lilyq.ini
run "$lilyq" dlq list --fail-above 0
exits 3 'so it is with a file that only names the broker'
run "$lilyq" lint -o junit
has "$out" 'name="shop.errors"' 'for lint too'

{ queue a && queue b; } >lilyq.ini
apply
publish b.dlq.v2
for way in '' "${management[1]}"; do
    list ${way:+--management-url "$way"} --fail-above 0 --only a
    exits 0 "--only leaves out the messages of other entries${way:+, by the API}"
    list ${way:+--management-url "$way"} --fail-above 0 --only b
    exits 3 'and counts those of its own'
done

done_testing
