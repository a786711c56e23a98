#!/bin/bash
#
# apply and diff with '--whole-file': one check, one report and one exit status
# for all vhosts.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

new_vhost
a=$vhost-a b=$vhost-b c=$vhost-c app=app-$$
at_exit "for gone in vhosts/$a vhosts/$b vhosts/$c users/$app; do api DELETE \$gone 2>/dev/null; done"
cat >base.json <<END
{"vhosts": [{"name": "$a", "default_queue_type": "quorum"}, {"name": "$b"}],
 "users": [{"name": "$app", "password": "$user_password", "tags": []}],
 "permissions": [{"user": "$app", "vhost": "$a", "configure": "", "write": "^in", "read": ".*"}],
 "exchanges": [{"vhost": "$a", "name": "in", "type": "topic"}, {"vhost": "$b", "name": "in", "type": "fanout"}],
 "queues": [{"vhost": "$a", "name": "jobs"}, {"vhost": "$b", "name": "jobs"}],
 "bindings": [{"vhost": "$a", "source": "in", "destination": "jobs", "routing_key": "#"},
              {"vhost": "$b", "source": "in", "destination": "jobs", "routing_key": ""}],
 "policies": [{"vhost": "$b", "name": "ttl", "pattern": "^jobs", "definition": {"message-ttl": 900000}}]}
END

# whole COMMAND [OPTION...]: runs it on d.json
whole() {
    run "$lilyq" "$1" --whole-file --url "$url" "${managed[@]}" "${@:2}" d.json
}

# All that the broker has of this script's vhosts and user.
state() {
    api GET definitions | jq -S --arg v "$vhost" --arg u "$app" \
        'map_values(arrays | map(select((.vhost // .name) | startswith($v) or . == $u)) | sort)'
}

follows() {
    cp "$out_file" document.json
    ok "the JSON of $1 follows its schema" /usr/bin/python3 -m jsonschema -i document.json \
        "$root/man/schema/lilyq-$1.schema.json"
}

# untouched STATUS TEXT FILTER [OPTION...]: nor is a further vhost created
untouched() {
    local -r before=$(state)
    write "$3 | .vhosts += [{name: \"$c\"}] | .queues = [{vhost: \"$c\", name: \"q\"}] + .queues"
    whole apply "${@:4}"
    like "$status $err" "^$1 .*$2" "refused: $2"
    is "$(diff <(state) - <<<"$before")" '' 'and nothing is written'
}

write .
empty=$(state)
whole diff -o json
follows diff
is "$status $(jq -c '[.summary.missing, ([.findings[].vhost] | unique)]' "$out_file")" "3 [11,[\"$a\",\"$b\"]]" \
    'diff finds all that new vhosts lack'
whole apply --dry-run
like "$status $out" "^3 .*\\+ user '$app'.*\\+ vhost '$b': queue 'jobs'" 'so does a dry run'
is "$(state)" "$empty" 'and neither writes'
untouched 4 "vhost '$b': .*no type 'x-none'" '.exchanges[1].type = "x-none"'
untouched 4 "vhost '$b'.* is neither" 'del(.vhosts[1])'

write .
whole apply -o json
exits 0 'apply creates the vhosts and all in them'
follows apply
is "$(jq -c '[.summary | .records, .queues, .policies | .created] + [.broker != null]' "$out_file")" \
    '[4,2,1,true]' 'over AMQP, with one report'
is "$(api GET "queues/$a/jobs" | jq -r .type)" quorum 'with the default type of each'
for target in "$a" "$b"; do
    api DELETE "permissions/$target/$BROKER_USER"
done
applied=$(state)
whole diff
exits 0 'diff is in sync, and needs no permission in a vhost'
whole apply
like "$status $err" '^0 .*nothing to do' 'apply is safe to repeat'
is "$(state)" "$applied" 'and changes nothing'

watcher=watcher-$$
at_exit "api DELETE users/$watcher"
api PUT "users/$watcher" "{\"password\": \"$user_password\", \"tags\": \"monitoring\"}"
for target in "$a" "$b"; do
    vhost=$target allow "$watcher" '.*' '.*' '.*'
done
write .
LILYQ_PASSWORD=$user_password run "$lilyq" diff --whole-file --username "$watcher" "${managed[@]}" \
    -o json d.json
is "$status $(jq -c '[.summary.missing, .summary.unverified > 0]' "$out_file")" '0 [0,true]' \
    'what a monitoring user may not see is unverified, and not missing'
for target in "$a" "$b"; do
    api DELETE "permissions/$target/$watcher"
done

printf '[broker:staging]\nurl = %s\nvhost = %s\n' "${url%/*}" "$a" >staging.ini
run "$lilyq" diff --whole-file --env staging "${managed[@]}" staging.ini d.json
has "$err" "warning: vhost '$a' does not limit '--whole-file'" "an environment's vhost gets a warning"

write ".policies += [{vhost: \"$a\", name: \"link\", pattern: \"^in\", definition: {\"federation-upstream\": \"eu\"}}]"
whole diff
has "$err" "policy 'link' federates nothing: federation-upstream 'eu'" 'so does an upstream that exists nowhere'

# As RabbitMQ 4.3 exports the upstream end of a link, without its internal exchange.
write "{vhost: \"$b\", routing_key: \"\"} as \$in | .bindings += [
    \$in + {source: \"in\", destination: \"federation: in -> far A\", destination_type: \"exchange\"},
    \$in + {source: \"federation: in -> far A\", destination: \"jobs\"}]"
whole apply
like "$status $err" '^0 .*nothing to do' "the bindings of a link's unlisted exchange are skipped"

untouched 4 "vhost '$a': .*vhost '$b': " '.queues[].arguments["x-max-length"] = 1'
untouched 4 "'--update'" '.permissions[0].write = ".*"'
write '.permissions[0].write = ".*" | .queues[1].arguments["x-max-length"] = 1'
whole diff -o junit
is "$status $(grep -c '<failure' "$out_file") $(grep -c '<testsuite' "$out_file")" '3 2 1' \
    'one report has the drift of a record and of a queue'

write ".permissions[0].write = \".*\" | .queues += [{vhost: \"$b\", name: \"more\"}] |
    .bindings += [{vhost: \"$b\", source: \"in\", destination: \"more\", routing_key: \"\"}]"
whole diff
like "$err" $'compared[^\n]*\nlilyq: [^:]*: lilyq sync --whole-file [^\n]*$' \
    'diff advises one command for a changed record and a queue'
whole apply --update
exits 0 "'--update' changes a record, and a vhost without a permission gets a queue"
whole diff
exits 0 'after which all is in sync'

write ".vhosts += [{name: \"$c\"}] | .queues = [range(150) | {vhost: \"$c\", name: \"q\\(.)\"}] |
    {vhosts, queues}"
run "$lilyq" apply --whole-file --username "$BROKER_USER" "${managed[@]}" -o json d.json
is "$status $(jq .broker "$out_file") $(api GET "definitions/$c" | jq '.queues | length')" '0 null 150' \
    'a management URL is enough'
reserve_port
write ".queues = [{vhost: \"$vhost\", name: \"late\"}] | {queues}"
run "$lilyq" apply --whole-file --url "amqp://$BROKER_USER@$closed" "${managed[@]}" d.json
like "$status $err" '^0 .*through the management API instead' 'also while AMQP is down'

# The broker lists no permissions for a user of OAuth or LDAP.
write ".queues = [{vhost: \"$vhost\", name: \"later\"}] | {queues}"
run "$lilyq" apply --whole-file --url "${url/$BROKER_USER/outsider}" d.json \
    --management-url "http://$BROKER_USER:$BROKER_PASSWORD@127.0.0.1:$BROKER_API_PORT"
like "$status $err" '^0 .*created 0 exchanges, 1 queue' 'a user whose permissions are unknown declares'
hasnt "$err" instead 'without trying AMQP'

# Each of two vhosts would lose 3 messages.
for target in "$b" "$vhost"; do
    vhost=$target allow "$BROKER_USER" '.*' '.*' '.*'
    url=${url%/*}/$target pika 'channel.queue_declare("full", durable=True)
for _ in range(4): channel.basic_publish("", "full", "x")'
done
capped="{policies: [\"$b\", \"$vhost\" | {vhost: ., name: \"cap\", pattern: \"^full\", definition: {\"max-length\": 1}}]}"
untouched 4 "with '--expect 6'" "$capped"
untouched 4 "not what '--expect' says" "$capped" --expect 3
write "$capped"
whole apply --expect 6
exits 0 "'--expect' is for the sum of all vhosts"

done_testing
