#!/bin/bash
#
# The framework's own lily.toml: entries, places, comments and virtual host.
# tests/broker/toml.t connects with it.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cat >clean.toml <<'END'
[server]
started = 2024-01-01T00:00:00Z
limit = inf

[[rabbitmq.topology.queues]]
name = "caf\u00e9"
exchange_name = 'orders' # a comment
routing_key = "k"
retry_attempts = 0x2
retry_jitter_ratio = 0.1
[rabbitmq.topology.queues.retention]
main_max_messages = 1_000
main_max_bytes = 9223372036854775807
retry_bucket_max_messages = 7
retry_bucket_max_bytes = 7
dead_letter_max_messages = 7
dead_letter_max_bytes = 7
END
printf '%s\n' '[queue:café]' exchange_name=orders routing_key=k retry_attempts=2 \
    retry_jitter_ratio=0.1 retention.main_max_{messages=1000,bytes=9223372036854775807} \
    retention.{retry_bucket,dead_letter}_max_{messages,bytes}=7 >same.ini
"$lilyq" plan -q same.ini >plan.json

cp clean.toml lily.toml
run "$lilyq" plan
[[ ${TOML-} != no ]] || skip_all 'built with TOML=no'
same "$out_file" plan.json 'lily.toml is found, and gives the plan of the same INI'
is "$("$lilyq" completion --list queues)" café 'completion offers its queues'
run "$lilyq" plan -i toml - <clean.toml
same "$out_file" plan.json '-i toml reads standard input'
sed 's/$/\r/' clean.toml | iconv -f UTF-8 -t UTF-16 >WINDOWS.TOML
run "$lilyq" plan WINDOWS.TOML
same "$out_file" plan.json 'UTF-16 with CR LF is read'
run "$lilyq" diff --against - same.ini < <(sed 's/^/  /' clean.toml)
exits 0 '--against recognizes TOML without a name'
run "$lilyq" diff --against - < <(sed s/1_000/999/ clean.toml)
exits 3 'and finds a change'
sed s/café/other/ same.ini >lilyq.ini
is "$("$lilyq" completion --list queues)" other 'lilyq.ini comes first'
run "$lilyq" plan
like "$status $err" '^2 .*lily.toml:5: this file is not read' 'but a run must name one file or both'
printf '[broker:qa]\nvhost = qa\n' >lilyq.ini
is "$("$lilyq" plan -q -o definitions --env qa | jq -r '.queues[0] | .vhost + .name')" qacafé \
    'a lilyq.ini without entries adds to lily.toml'
rm lilyq.ini lily.toml
LILY_CONFIG_PATH=clean.toml run "$lilyq" plan
same "$out_file" plan.json 'LILY_CONFIG_PATH names the file'

# refuses NAME SED ERE
refuses() {
    sed "$2" clean.toml >lily.toml
    run "$lilyq" plan
    like "$status $out$err" "^2 lily.toml:$3" "$1"
}

refuses 'a syntax error has its line' '8s/"k"/k/' '8: invalid TOML'
refuses 'so has a repeated key' 8p '9: invalid TOML'
refuses 'a date where none belongs' '8s/"k"/2024-01-01/' '8: .*date'
refuses 'a ratio, as it is written' 10s/0.1/0.6/ '10: .*not 0.6[^0-9]'
refuses 'to its last digit' 10s/0.1/0.5000000000000001/ '10: '
refuses 'a missing key' 8d "5: .*'routing_key' is required"
refuses 'a rule of the planner' '9s/.*/exclusive = true/' "9: .*'exclusive'"
refuses 'all problems come in the order of their lines' \
    '9s/0x2/2.0/; 10s/ratio/ration/; 14s/7/"7"/' \
    '9: .*not 2.0.*toml:10: .*did you mean.*toml:14: .*string'
refuses 'a key that nests too deeply is refused' \
    "1s/server/$(printf 'a.%.0s' {1..50000})a/" '1: .*at most 32 dots in a key'
refuses 'so are brackets, over any number of lines' \
    "3s/inf/$(printf '[\\n%.0s' {1..40})/" '35: .*32 levels'
dots=$(printf '.[%.0s' {1..50})
for text in "\"\\\"$dots\"" "'$dots\\'" "'''$dots''''" "\"\"\"a\"$dots\"\"\"\"\"" '""'; do
    echo "a = $text # $dots" | cat - clean.toml >lily.toml
    run "$lilyq" plan --fail-on never
    exits 0 'strings and comments do not count'
    echo "a = [$text, ${dots//./}" >lily.toml
    run "$lilyq" plan
    has "$err" '32 levels' 'and hide nothing that follows'
done
seq -f 't%.0f.a.a.a.a = 1' 33000 >lily.toml
run "$lilyq" plan
like "$status $err" '^2 lily.toml:25001: .*100000 dots' 'the dots of a file are limited'
for password in trustno1 987654321987654321987654321; do
    refuses 'a password without quotes is refused' "2s/.*/password = $password/" '2: '
    hasnt "$err" "${password:0:4}" 'and not shown'
done

# finding SED: the line of LQ044 and why it is ignored, for a wildcard key.
finding() {
    sed "8s/\"k\"/\"日本.#\"/; $1" clean.toml >lily.toml
    "$lilyq" lint -q -o json |
        jq -r '.findings[] | select(.code == "LQ044") | "\(.line) \(.ignored)"'
}

comment='# lilyq:ignore LQ044 meant'
is "$(finding '')" '8 null' 'a finding has its line'
is "$(finding "8s/$/$comment\r/")" '8 meant' 'a comment after the value ignores it'
is "$(finding "8i$comment")" '9 meant' 'so does one above the key'
is "$(finding "5i$comment")" '9 meant' 'above the entry'
is "$(finding "1i$comment")" '9 meant' 'and at the top of the file'
is "$(finding "7i$comment")" '9 null' 'but not one above another key'
is "$(finding "3s/inf/'''\n$comment\n$comment'''/")" '10 null' 'nor text in a string'

# consumer LINE...: writes lily.toml; the first LINE is line 2.
consumer() {
    printf '%s\n' '[rabbitmq.consumer]' "$@" | cat - clean.toml >lily.toml
}

vhost() {
    "$lilyq" plan -q -o definitions "$@" | jq -r '.queues[0].vhost'
}

consumer 'connection_string = "amqp://u:p@127.0.0.1/a%2Fb"'
is "$(vhost)" a/b 'connection_string names the virtual host'
consumer 'vhost = "shop"' "password = '\${secret:mq}'"
is "$(vhost)" shop 'so does vhost'
is "$(vhost --vhost x)" x 'an option wins'
is "$(LILYQ_URL=amqp://127.0.0.1/x vhost)" x 'a URL with a virtual host wins'
is "$(AMQP_URL=amqp://127.0.0.1 vhost)" shop 'a URL without one does not'
printf '[broker]\nvhost = x\n' >broker.ini
is "$(vhost lily.toml broker.ini)" x '[broker] wins'
sed 's/shop/billing/; s/caf/t/' lily.toml >other.toml
run "$lilyq" plan -o definitions lily.toml other.toml
like "$status $out$err" '^2 .*other.toml:2.* differs from lily.toml:2' \
    'files that disagree are refused'
consumer "vhost = '\${secret:v}'"
run "$lilyq" plan -o definitions
like "$status $out$err" "^2 .*lily.toml:2: .*--vhost" 'a secret virtual host is not guessed'
consumer 'port = "5672"'
run "$lilyq" plan
like "$status $err" "^2 lily.toml:2: .*'port' must be an integer" 'types are checked'

# chooses WANT NAME VARIABLE...: policies without an API end apply before it connects.
chooses() {
    run env "${@:3}" "$lilyq" apply -v --policies
    has "$err" "$1" "$2"
}

c=LILY__RABBITMQ__CONSUMER_
login=('hostname = "localhost"' 'port = 4' 'username = "u"' 'password = "p"')
consumer "${login[@]}" 'vhost = "shop"'
chooses "127.0.0.1:5 vhost 'v' as x" "Lily's variables override the file" \
    "$c"_{HOSTNAME=127.0.0.1,PORT=5,vhost=v,USERNAME=x}
is "$(LILY__RABBITMQ__CONSUMER__VHOST=v vhost)" v 'also for a plan'
chooses "vhost '/' as" 'an empty vhost is the default one' "${c}_VHOST="
chooses "vhost 'old' as" 'the older form counts' LILY_RABBITMQ_CONSUMER_VHOST=old
chooses "vhost 'v' as" 'after the newer' LILY_RABBITMQ_CONSUMER_VHOST=old "${c}_VHOST=v"
chooses "${c}_USE_TLS: [rabbitmq.consumer] 'use_tls' must be" 'values are checked' "${c}_USE_TLS=1"
chooses "Lily takes no 'hostname' beside" 'so is their combination' "${c}_CONNECTION_STRING=amqp://"
chooses 'QUEUES overrides the topology' 'an override of the topology is named' \
    'LILY__RABBITMQ__TOPOLOGY__QUEUES=[]'
consumer "${login[@]}" '[queue_client]' 'vhost = "out"'
chooses "vhost '/' as" 'the older form adds no key, nor does a publisher' LILY_RABBITMQ_CONSUMER_VHOST=old
chooses "vhost '7' as" 'a key that the file lacks may be quoted' "${c}_VHOST=\"7\""
cp clean.toml lily.toml
chooses "localhost:6 vhost 'v' as u" 'variables need no table' \
    "${c}_CONNECTION_STRING=amqp://u:p@localhost:6/v"
printf '%s\n' '[queue_client]' "${login[@]}" 'vhost = "out"' >>lily.toml
chooses "localhost:5 vhost 'out' as u" 'a publisher has its own table' LILY__QUEUE_CLIENT__PORT=5
cell=('[[queue_client.cells]]' "${login[@]}")
printf '%s\n' 'mode = "factory"' "${cell[@]}" 'vhost = "a"' >>lily.toml
chooses "localhost:4 vhost 'a' as u" 'or cells'
printf '%s\n' "${cell[@]}" 'vhost = "b"' >>lily.toml
chooses "cells[1]] 'vhost' differs from" 'which must agree'
printf '[[queue_client.cells]]\n%.0s' {1..1023} >>lily.toml
chooses 'at most 1024 cells' 'and are limited'

echo '{"rabbitmq": {"consumer": {"vhost": "shop", "port": "x"}}, "queues": []}' >lily.json
run "$lilyq" plan -o definitions lily.json same.ini
is "$(jq -r '.queues[0].vhost' "$out_file")" / 'the virtual host of JSON is not used'
has "$err" "names vhost 'shop', but this run uses '/'" 'and a warning says so'
run "$lilyq" plan -o definitions --vhost shop lily.json same.ini
hasnt "$err" 'names vhost' 'unless both agree'

# --- what Lily refuses -----------------------------------------------------------

# warns NAME ERE LINE...: the LINEs before the entry give that warning, and no error.
warns() {
    printf '%s\n' "${@:3}" | cat - clean.toml >lily.toml
    run "$lilyq" plan -o tree --fail-on never
    like "$status $err" "^0 .*lily.toml:$2" "$1"
    hasnt "$err" hunter 'without its value'
}

for header in broker broker.staging '"broker:staging"' defaults defaults.staging lilyq; do
    warns "[$header] gets a warning" '1: warning: .*lilyq.ini beside' "[$header]" 'a = "hunter"'
done
warns 'so does a setting at the top' '1: warning: .*lilyq.ini beside' 'owner = "hunter"'
warns 'or in the connection' '2: .*lilyq.ini beside' '[rabbitmq.consumer]' 'policies = true'
warns 'an unknown key' "2: .*mean 'password'" '[rabbitmq.consumer]' 'pasword = "hunter"'
warns 'another word for a key' "2: .*mean 'vhost'" '[queue_client]' 'virtual_host = "hunter"'
warns 'a key of a cell' "2: .*mean 'port'" '[[queue_client.cells]]' 'prt = 1'
warns 'a key of TLS' "2: .*mean 'client_private_key'" '[rabbitmq.consumer.tls]' 'client_privat_key = 1'
warns 'a key in the wrong table' '2: .*belongs in .rabbitmq.consumer' '[rabbitmq]' 'vhost = "hunter"'
warns 'a misspelt table' "1: .*mean 'rabbitmq'" '[RabitMQ.consumer]' 'vhost = "hunter"'
warns 'an array of connections' '1: .*one table' '[[rabbitmq.consumer]]' 'vhost = "hunter"'
warns 'a number out of range' '2: .*from 5 to 600' '[rabbitmq.consumer]' 'heartbeat_secs = 0'
warns 'more than a URL' "2: .*parameters.*toml:3: .*'vhost' beside" '[rabbitmq.consumer]' \
    'connection_string = "amqp://u:hunter@localhost?heartbeat=5"' 'vhost = "v"'
entry=$(sed '1,4d; s/caf.u00e9/other/; s/"k"/"other"/' clean.toml)
warns 'a key of the inbox' "15: .*mean 'max_transaction_attempts'" "$entry" \
    '[rabbitmq.topology.queues.transactional_inbox]' 'mongodb.max_transaction_attempt = 1'
warns renamed_from "3: .*--rename old=other" "${entry/exchange_name/renamed_from = \"old\"$'\n'exchange_name}"

# --- entries under a wrong header ------------------------------------------------

# misplaced NAME TEXT: TEXT, before a correct entry, is refused at line 1.
misplaced() {
    cat - clean.toml <<<"$2" >lily.toml
    run "$lilyq" plan -q
    like "$status $out$err" '^2 .*lily.toml:1: this entry is not read' "$1"
}

for header in rabbitmq.queues rabbitmq.consumer.queues rabitmq.topology.queues topology.queues \
    queues queue rabbitmq.topology.queue RabbitMQ.Topology.Queues app.rabbitmq.topology.queues \
    '"rabbitmq.topology.queues"' 'rabbitmq."topology.queues"' defaults.queues workers; do
    misplaced "an entry in [[$header]] is refused" "${entry//rabbitmq.topology.queues/$header}"
    echo "${entry//rabbitmq.topology.queues/$header}" >lily.toml
    run "$lilyq" plan lily.toml same.ini
    exits 2 'so is a file with only such entries, also beside others'
done
keys=('name = "a"' 'exchange_name = "a"' 'routing_key = "a"' 'retention.main_max_bytes = 7')
misplaced 'single brackets' "$(printf '%s\n' '[rabbitmq.queues]' "${keys[@]}")"
misplaced 'a name in the header' "$(printf '%s\n' '[rabbitmq.queues.a]' "${keys[@]:1}")"
misplaced 'no bounds' "$(printf '%s\n' '[[rabbitmq.queues]]' "${keys[@]::3}")"
misplaced 'no header' "$(printf '%s\n' "${keys[@]}")"
misplaced 'an inline array' "entries = [{$(IFS=, && echo "${keys[*]}")}]"
for command in lint 'lint --ignore LQ065' apply diff 'sync --yes' migrate 'prune --dry-run' \
    'dlq list' 'explain café' policies permissions alerts; do
    read -ra start <<<"$command"
    run "$lilyq" "${start[@]}"
    like "$status $err" '^2 .*lily.toml:1: this entry is not read' "$command refuses it too"
done
run "$lilyq" diff --against lily.toml clean.toml
exits 0 'an earlier file may have the mistake that the present one corrects'
sed 's/rabbitmq.topology.//' clean.toml >own.toml
run "$lilyq" plan -q own.toml
same "$out_file" plan.json "a file that is not Lily's may have [[queues]]"
rm own.toml

consumer "${login[@]}" 'pool_size = 32' 'tls.client_private_key = "/k"' '[logging]' 'owner = 1' \
    '[custom]' {name,exchange_name,routing_key}' = "a"' 'retention.days = 30' \
    '[[audit.queues]]' {name,exchange_name,routing_key}' = "a"' \
    '[queue_publisher]' {name,exchange_name,routing_key}' = "a"'
run "$lilyq" plan
hasnt "$err" Lily "Lily's keys and the application's tables get no warning"
hasnt "$err" 'not read' 'and are not taken for entries'

refuses 'a setting in an entry' '9s/.*/owner = "a"/; 13s/= .*/= 7/' '9: .*lilyq.ini beside'
refuses 'renamed_from is not suggested' '9s/.*/rename_from = "a"/' '9: .*--rename OLD=NEW'
refuses 'an INI header' '1s/server/broker:qa/' '1: invalid TOML.*lilyq.ini beside'
refuses 'an INI value' '1s/server/broker/; 2s/.*/policies = yes/' '2: .*lilyq.ini beside'
refuses 'an INI comment' '4s/^/; a/' "4: .*begins with '#'"

# --- TOML without entries --------------------------------------------------------

mkdir api worker
consumer 'vhost = "shop"'
cp lily.toml worker
printf '[package]\nname = "a"\n[[bin]]\nname = "a"\n' | tee api/Cargo.toml >worker/Cargo.toml
echo 'max_width = 80' >worker/rustfmt.toml
: >worker/clippy.toml
printf '[queue_client]\nvhost = "out"\n' >api/lily.toml
is "$(vhost worker)" shop "a crate's directory can be named"
is "$(vhost api worker) $(vhost worker api)" 'shop shop' "a publisher's connection does not count"
is "$(vhost api same.ini)" out 'unless there is no other'
run "$lilyq" diff --against worker worker/lily.toml
exits 0 '--against takes such a directory'
run "$lilyq" diff --against api worker
exits 2 'but none without entries'
run "$lilyq" plan api broker.ini
like "$status $err" "^2 api/Cargo.toml: 'queues' is required" 'nor does a run'
mkdir emptied && : >emptied/lily.toml
run "$lilyq" plan emptied worker
like "$status $err" "^2 emptied/lily.toml: 'queues' is required" 'an empty lily.toml removes no entries'
run "$lilyq" plan -i toml - worker/lily.toml
exits 2 'nor does an empty pipe'

# --- lilyq.ini beside lily.toml --------------------------------------------------

for full in '' --full; do
    "$lilyq" init -q --owner shop $full >lilyq.ini
    is "$(grep '^[^#;]' lilyq.ini | LC_ALL=C sort)" $'[broker]\nowner = shop' \
        "init $full prints only [broker]"
    is "$(grep -c '^;manage_external = yes' lilyq.ini)" 1 'and offers to deploy external entries'
done
is "$("$lilyq" completion --list queues)" café "Lily's entries still count"
echo '[[rabbitmq' >broken.toml
hasnt "$(LILY_CONFIG_PATH=broken.toml "$lilyq" init -q)" '[queue:' 'an invalid file may have entries'
has "$(LILY_CONFIG_PATH=api/lily.toml "$lilyq" init)" '[queue:' "a publisher's has none"

# unread ARGUMENT...: the files of which plan says that they are not read.
unread() {
    "$lilyq" plan "$@" 2>&1 | sed -n 's/:[0-9]*: this file is not read.*//p'
}

cp lilyq.ini worker
is "$(unread lily.toml)" lilyq.ini 'a lilyq.ini that is not read is named'
is "$(unread worker/lily.toml)" worker/lilyq.ini 'also in another directory'
is "$(cd api && LILY_CONFIG_PATH=../worker/lily.toml unread)" ../worker/lilyq.ini 'and with LILY_CONFIG_PATH'
is "$(unread worker/lily.toml lilyq.ini)" '' 'another file may have [broker] in its place'
is "$(unread; unread worker; unread lily.toml api/../lilyq.ini; unread - <lily.toml)" '' \
    'but not if it is read, or for standard input'

# advised PURPOSE: the command that the last run printed for a purpose.
advised() {
    sed -n "s/^lilyq: .*$1.*: lilyq //p" <<<"$err"
}

mkdir "it's here"
cp clean.toml "it's here/lily.toml"
printf '%s\n' '[bindings:café]' 'exchange_name = amq.topic' 'routing_keys = order.*' >"it's here/lilyq.ini"
for name in lily.toml lilyq.ini; do
    run "$lilyq" plan -o tree --fail-on never "it's here/$name"
    like "$status $err" '^2 .*this file is not read' "$name alone is refused"
    both=$(advised 'read all') one=$(advised 'leave out')
    eval "run \"\$lilyq\" $both"
    like "$status $out" '^0 .*queue café: order\.\*' 'one advised command reads both files'
    eval "run \"\$lilyq\" $one"
    unlike "$out$err" 'order\.\*|is not read' 'the other leaves one out'
done
run "$lilyq" explain -i toml café "it's here/lily.toml"
for command in "$(advised 'read all')" "$(advised 'leave out')"; do
    eval "run \"\$lilyq\" $command"
    exits 0 'the advice keeps the name of an entry'
done
rm lilyq.ini

# --- variables of other programs -------------------------------------------------

consumer "${login[@]}"
for name in RABBITMQ_URL AMQP_URL; do
    chooses "localhost:4 vhost '/' as u" "lily.toml outranks $name" "$name=amqp://localhost:5/v"
    is "$(export "$name=amqp://localhost:5/v" && vhost)" / 'also for a plan'
done
chooses "localhost:5 vhost 'v' as guest" 'but not LILYQ_URL' LILYQ_URL=amqp://localhost:5/v
consumer 'vhost = "shop"'
chooses "localhost:5 vhost 'shop'" 'a variable gives the broker for a vhost' AMQP_URL=amqp://localhost:5
chooses "AMQP_URL names vhost 'v', but the files name 'shop'" 'but no other vhost' \
    AMQP_URL=amqp://localhost:5/v
consumer "connection_string = '\${secret:mq}'"
chooses "of the application: use '--url' or LILYQ_URL" 'a secret may be another broker' \
    AMQP_URL=amqp://localhost:5/v
chooses "localhost:5 vhost 'v'" 'the advice works' LILYQ_URL=amqp://localhost:5/v
printf '[broker]\nurl = amqp://localhost:6/six\n' >lilyq.ini
chooses "localhost:6 vhost 'six'" '[broker] comes first' AMQP_URL=amqp://localhost:5/v

# --- routes that Lily refuses -------------------------------------------------------

rm lilyq.ini

# shellcheck disable=SC2016 # these are variables of jq
words='def bind(source; key; to): .bindings += [{source: source, routing_key: key, destination: to,
        destination_type: (if to == "café" or to == "wait" then "queue" else "exchange" end)}];
    def route(to; key): {"dead-letter-exchange": to, "dead-letter-routing-key": key} | del(.[] | nulls);
    def delay(to; key): .queues[0].arguments = (route(to; key) | with_entries(.key |= "x-" + .));
    def policy(name; keys): .policies += [{name: "p\(.policies | length)", pattern: name, definition: keys}];
    def shovel(keys): .parameters = [{component: "shovel", name: "s", vhost: "/",
        value: ({"src-uri": "amqp://", "src-queue": "wait", "dest-uri": "amqp://"} + keys)}];
    {queues: [{name: "wait"}], exchanges: [("direct", "topic", "fanout", "headers") | {name: ., type: .}]}'
refusals() {
    "$lilyq" lint -q -o json "$1" routes.json | jq '[.findings[] | select(.code == "LQ075")] | length'
}
while read -r count edit; do
    jq -n "$words | $edit" >routes.json
    is "$(refusals clean.toml) $(refusals same.ini)" "$count 0" "$count refused: $edit"
done <<'END'
2 bind("direct"; ""; "café") | bind("topic"; ""; "café")
0 bind("direct"; "k"; "café") | bind("topic"; "#"; "café")
0 bind("fanout"; ""; "café") | bind("headers"; ""; "café") | bind("theirs"; ""; "café")
1 bind("amq.direct"; ""; "café")
1 bind("direct"; ""; "fanout") | bind("fanout"; ""; "café")
0 bind("direct"; ""; "orders")
1 bind("direct"; ""; "topic") | policy("^topic"; {"alternate-exchange": "fanout"}) | bind("fanout"; ""; "café")
1 delay(""; "café")
0 delay(""; "café.dlq.v2")
0 delay(""; null) | bind("fanout"; ""; "wait")
1 delay(""; null) | bind("direct"; "café"; "wait")
0 delay("orders"; "k") | bind("direct"; ""; "wait")
1 delay("fanout"; "") | bind("fanout"; ""; "café")
1 delay("fanout"; null) | bind("direct"; ""; "wait") | bind("fanout"; ""; "café")
1 policy("^wait"; route(""; "café"))
1 policy("^wait"; route("orders"; "k")) | policy("^wait"; route(""; "café"))
1 policy("dlq"; route(""; "café") + {"message-ttl": 9000})
1 shovel({"dest-queue": "café"})
0 shovel({"dest-queue": "café", "dest-uri": "amqp:///other"})
0 shovel({"src-queue": "café", "dest-queue": "wait"})
0 shovel({"dest-exchange": "orders", "dest-exchange-key": "k"})
1 shovel({"dest-exchange": "fanout", "dest-exchange-key": ""}) | bind("fanout"; ""; "café")
END

done_testing
