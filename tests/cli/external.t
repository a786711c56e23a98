#!/bin/bash
#
# 'manage_external' makes external entries managed, and advice fits the file of an entry.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# entry NAME LINE...: prints an entry of lily.toml.
entry() {
    printf '%s\n' '[[rabbitmq.topology.queues]]' "name = \"$1\"" 'exchange_name = "shop"' \
        "routing_key = \"${KEY:-$1}\"" 'retry_attempts = 1' \
        retention.{main,retry_bucket,dead_letter}_max_{'messages = 1000','bytes = 1073741824'} "${@:2}"
}

# settings LINE...: writes lilyq.ini.
settings() {
    printf '%s\n' '[broker]' "$@" >lilyq.ini
}

quorum='queue_type = "quorum"'
ownership='topology_ownership = "external"'
dead=('dead_letter_exchange = "dead"' 'dead_letter_routing_key = "dead"')
policies=('policies = yes' 'broker_version = 4.2')
key='manage_external = yes'

mkdir managed external
settings 'owner = shop' "${policies[@]}"
entry mail "$quorum" "${dead[@]}" >managed/lily.toml
entry mail "$quorum" "${dead[@]}" "$ownership" | tee lily.toml >external/lily.toml
tee managed/lilyq.ini <lilyq.ini >external/lilyq.ini
echo "$key" >>lilyq.ini

# like_in DIRECTORY ARGUMENT...: the command prints what it prints in that directory.
like_in() {
    run "$lilyq" "${@:2}"
    is "$status $out" "0 $(cd "$1" && "$lilyq" "${@:2}" 2>/dev/null)" "${*:2} is as for $1 entries"
}

for format in json tree definitions terraform; do
    like_in managed plan -o "$format"
done
for command in policies alerts lint; do
    like_in managed "$command"
done
like_in managed explain mail
for role in deployer migrator operator publisher viewer; do
    like_in managed permissions --role "$role"
done
like_in external permissions --role consumer
isnt "$out" "$("$lilyq" permissions --role consumer managed)" 'a consumer that declares needs more'
for command in 'plan -o definitions' policies; do
    # shellcheck disable=SC2086 # a command and its options
    run "$lilyq" $command external
    has "$err" "'$key'" "$command names the key if it leaves Lily's entries out"
done

ownership_of() {
    "$lilyq" plan "$@" | jq -r '[.queues[].ownership] | unique | join(" ")'
}
settings "$key" '[broker:off]' 'manage_external = no' '[broker:same]'
is "$(ownership_of --env off) $(ownership_of --env same)" 'external framework_managed' \
    'an environment overrides the key, or inherits it'
settings "$key" 'owner = one'
printf '[broker]\nowner = two\n' >two.ini
is "$(ownership_of lily.toml lilyq.ini two.ini 2>said.txt)" external 'owners must agree on the key'
has "$(<said.txt)" "'manage_external' differs from that of another owner" 'and are told so'

entry mail "$ownership" >lily.toml
run "$lilyq" plan
like "$status $err" "^2 .*'dead_letter_exchange' is required" 'what Lily refuses stays refused'
{ entry mail "$ownership" "${dead[@]}" && entry news; } >lily.toml
run "$lilyq" plan
like "$status $err" "^2 .*'shop' cannot be framework_managed" 'so does an exchange with two ownerships'
entry mail "$ownership" "${dead[@]}" 'renamed_from = "post"' | sed '1d; 2s/.*/[queue:mail]/' >renamed.ini
run "$lilyq" plan renamed.ini
like "$status $err" "^2 .*without '$key'" 'a rename of an external entry needs the key'
run "$lilyq" plan --fail-on error --ignore LQ001 renamed.ini lilyq.ini
exits 0 'and passes with it'

# A queue that differs is drift only with the key.
"$lilyq" plan -q -o definitions managed >export.json
cp external/lily.toml .
settings
run "$lilyq" diff --definitions export.json
unlike "$status $err" '^[^0]|manage_external' 'an external entry that is as planned gets no warning'
sed -i 's/main_max_messages = 1000/&0/' lily.toml
run "$lilyq" diff --definitions export.json
like "$status $err" "^0 lily.toml:1: warning: queue 'mail' differs .*10000.*'$key' in .broker. of lilyq.ini" \
    'a warning names the queue that differs, the key and its file'
settings 'manage_external = no'
run "$lilyq" diff --definitions export.json
unlike "$status $err" '^[^0]|manage_external' "'no' ends the warning"
settings "$key"
run "$lilyq" diff --definitions export.json
exits 3 "'yes' makes the difference drift"

# Lily's earlier file cannot have had the settings.
settings "$key" 'owner = shop' "${policies[@]}" 'dlq_retention = 14d' 'retire = news' 'owns_vhost = yes'
run "$lilyq" diff --against external/lily.toml
like "$status $err" '^3 .*lilyq: a change: 1 changed, compared' 'only the edit differs from the earlier lily.toml'
cp external/lily.toml .
run "$lilyq" diff --against - <external/lily.toml
like "$status $err" '^0 .*lilyq: no change: ' 'an identical lily.toml plans the same'
has "$err" 'the settings of lilyq.ini count for' 'the run says that it has not compared the settings'
run "$lilyq" diff --against external
like "$status $out" '^3 .*topology_ownership' 'an earlier directory has its own settings'

# advice CODE [FILE...]: prints the advice of the findings with that code.
advice() {
    "$lilyq" lint -o json "${@:2}" 2>/dev/null | jq -r --arg code "$1" '.findings[] | select(.code == $code).advice'
}

for lines in 'broker_version = 4.2' $'broker_version = 4.2\npolicies = yes'; do
    settings "$lines"
    advice LQ016 | grep -o '[a-z_]* = yes' >advised.txt
    cat advised.txt >>lilyq.ini
    run "$lilyq" plan --fail-on warning
    is "$status $(head -n 1 advised.txt)" "0 $key" 'the advice for an external quorum entry ends its finding'
done
entry news "$ownership" "${dead[@]}" >>lily.toml
is "$(advice LQ004)" 'give each entry a dead_letter_routing_key of its own' \
    'an external entry is not told to leave out a key that it needs'

rm lilyq.ini
mkdir worker
entry mail "$quorum" "$ownership" "${dead[@]}" | tee lily.toml >worker/lily.toml
has "$(advice LQ016)" "'$key' in [broker] of lilyq.ini," 'advice names the file of a key'
has "$(advice LQ016 worker)" 'of worker/lilyq.ini,' "that file is beside Lily's"
has "$(LILY_CONFIG_PATH=worker/lily.toml advice LQ016)" 'of lilyq.ini,' 'or where a run without files reads it'
has "$(advice LQ016 lily.toml two.ini)" 'of two.ini,' 'or has the section already'
entry mail '# lilyq:ignore LQ999 why' 'durable = true' | tee lily.toml >worker/lily.toml
has "$(advice LQ001)" "use $quorum," 'advice is TOML'
has "$(advice LQ030)" "'# lilyq:ignore" 'an advised comment is TOML'
entry news | sed '1d; 2s/.*/[queue:news]/' >news.ini
run "$lilyq" lint news.ini lily.toml
like "$out" "queue_type = quorum.*$quorum" 'the text has the advice for each kind of file'

reserve_port
run "$lilyq" apply --policies --url "amqp://$closed"
has "$err" "'management_url' in [broker] of lilyq.ini" 'apply names the file for the management URL'
run "$lilyq" export --to-quorum lily.toml
has "$err" "$quorum" 'export advises TOML'
KEY='mail.*' entry mail >lily.toml
run "$lilyq" diff --against lily.toml lily.toml
has "$err" $'LQ044 REASON\' above the line\n' 'a name in TOML keeps its quotes'
entry amq.mail >lily.toml
has "$(advice LQ017)" "$ownership, dead_letter_exchange and dead_letter_routing_key" \
    'advice names all keys that Lily requires of an external entry'
settings "$key"
is "$(advice LQ017)" 'choose another name' 'an external entry is no way out if lilyq deploys it'
rm lilyq.ini

entry mail >lily.toml
{ entry mail && KEY=mail entry copy; } >both.toml
"$lilyq" plan -q -o definitions both.toml >export.json
comment=$("$lilyq" diff -q --definitions export.json | grep -o '. lilyq:ignore LQ036 REASON')
{ echo "$comment" && entry mail; } >lily.toml
run "$lilyq" diff --definitions export.json
like "$status $err" '^0 .*1 accepted' 'the comment that diff advises accepts the binding'

KEY=mail entry post >lily.toml
for source in '--against worker/lily.toml' '--definitions mail.json'; do
    "$lilyq" plan -q -o definitions worker >mail.json
    # shellcheck disable=SC2086 # an option and its value
    run "$lilyq" diff $source
    has "$out" --rename "diff $source advises the option for a rename"
    hasnt "$out$err" renamed_from 'and not the key that Lily refuses'
done

done_testing
