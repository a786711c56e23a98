#!/bin/bash
#
# No variable leads a run away from the named environment. No run connects: each
# lacks a password, so one that goes on says which broker the password is for.

# shellcheck disable=SC2016 # lilyq expands ${env:...}, not the shell
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cp "$root/tests/release/2a377984/lilyq.ini" entries.ini
: >letters.jsonl
both="'--url' and '--management-url'"

# environment LINE...: the keys of the environment "staging".
environment() {
    printf '%s\n' '[broker:staging]' "$@" | cat entries.ini - >lilyq.ini
}

# goes TARGET NAME [ARGUMENT...]: apply would log in there.
goes() {
    run "$lilyq" apply --env staging "${@:3}"
    has "$err" "no password for $1 as " "$2"
}

# stops VARIABLE NAME [ARGUMENT...]
stops() {
    run "$lilyq" apply --env staging "${@:3}"
    like "$status $err" "^2 lilyq: $1 contradicts environment 'staging'" "$2"
}

environment 'url = amqp://u@localhost:5/shop, amqp://u@localhost:6/shop' \
    'management_url = http://localhost:7, http://localhost:8'
place="lilyq.ini:$(($(wc -l <entries.ini) + 2)): [broker:staging] 'url'"
LILYQ_URL=amqp://u:hush@localhost:4/live run "$lilyq" sync --yes --env staging
is "$status $err" "2 lilyq: LILYQ_URL contradicts environment 'staging'; nothing was done
lilyq: LILYQ_URL: localhost:4 vhost 'live'
lilyq: $place: localhost:5, localhost:6 vhost 'shop'
lilyq: unset LILYQ_URL to use the environment, or choose another broker with $both" \
    'a refusal names both places, and no password'

export LILYQ_URL=amqp://u@localhost:4/shop
for command in apply 'apply -n' 'sync --yes' 'sync -n' migrate 'migrate -n' 'prune --expect 0' \
    'prune -n' rehearse 'dlq replay --expect 1 orders' 'dlq replay -n orders' \
    'dlq discard --expect 1 orders' 'dlq discard -n --dlq dead' \
    'dlq restore --expect 1 --dlq dead letters.jsonl' 'mcp --allow-writes' diff export \
    'lint --all-queues' 'dlq list' 'dlq list --scan 1' 'dlq show orders' mcp \
    'dlq export --output-file new.jsonl orders' 'plan -o definitions' policies permissions alerts; do
    read -ra words <<<"$command"
    LILYQ_ENV=staging run "$lilyq" "${words[@]}"
    like "$status $out$err" '^2 (lilyq: .*)?LILYQ_URL contradicts' "$command is refused"
done
run "$lilyq" apply
has "$err" 'no password for localhost:4' 'without an environment, the variable chooses the broker'
goes "localhost:3 vhost 'shop'" '--url chooses any broker' --url amqp://u@localhost:3
stops LILYQ_URL '--management-url does not' --management-url http://localhost:7

for url in localhost:5/live localhost:5/%2F localhost:4 localhost:5/shop,amqp://u@localhost:4/shop; do
    LILYQ_URL=amqp://u@$url stops LILYQ_URL "$url is another place"
done
LILYQ_URL=amqp://u@localhost:5 goes "localhost:5 vhost 'shop'" 'a URL without a vhost agrees' -v
like "$err" 'management API from .*localhost:7' "and keeps the environment's API"
LILYQ_URL=amqp://u@localhost:5/live goes "localhost:5 vhost 'x'" '--vhost counts for both' --vhost x
for address in localhost:6 LocalHost:5 127.0.0.1:5 '[::1]:5'; do
    LILYQ_URL="amqp://other@$address/%73hop?heartbeat=5" goes "$address vhost 'shop'" \
        "$address is the same place, also for another user"
done
echo '{"queues": [{"name": "q", "vhost": "shop", "durable": true}]}' >shop.json
LILYQ_URL=amqp://u@localhost:5 goes "localhost:5 vhost 'shop'" 'definitions may name the vhost' \
    shop.json

export LILYQ_URL=amqp://u@localhost:5/shop
LILYQ_MANAGEMENT_URL=http://u:hush@localhost:9 stops LILYQ_MANAGEMENT_URL 'another API is refused'
like "$err" "URL: http://localhost:9.*'management_url': http://localhost:7, http://localhost:8" \
    'with both addresses'
hasnt "$err" hush 'and no password'
LILYQ_MANAGEMENT_URL=http://localhost:9 run "$lilyq" diff --env staging
like "$status $err" '^2 .*LILYQ_MANAGEMENT_URL contradicts.*unset LILYQ_MANAGEMENT_URL' 'also for a read'
LILYQ_URL=amqp://other@localhost:5 goes "localhost:5 vhost 'shop'" 'the advice works' -v
like "$err" 'management API from .*localhost:7' "and another user gets the environment's API"
LILYQ_MANAGEMENT_URL=http://other:hush@127.0.0.1:8/ goes "localhost:5 vhost 'shop'" \
    'one of its nodes is not, also with a login'
LILYQ_MANAGEMENT_URL=http://localhost:9 goes "localhost:5 vhost 'shop'" \
    '--management-url chooses any API' --management-url http://localhost:3

environment 'url = amqp://u@localhost'
LILYQ_URL=amqp://u@localhost:5672/%2F LILYQ_MANAGEMENT_URL=http://localhost:9 \
    goes "localhost:5672 vhost '/'" 'defaults may be spelt out, and an API added'
LILYQ_URL=amqp://u@localhost/shop goes "localhost:5672 vhost 'shop'" \
    "the vhost of definitions is the environment's" shop.json

for line in '' 'url = ${env:LILYQ_URL}'; do
    environment 'vhost = qa' "$line"
    LILYQ_URL=amqp://u@localhost:4/qa goes "localhost:4 vhost 'qa'" \
        "the variable gives the URL for a vhost${line:+, with $line}"
    LILYQ_URL=amqp://u@localhost:4 goes "localhost:4 vhost 'qa'" 'and need not name it'
    stops LILYQ_URL 'but no other vhost'
    has "$err" 'add --vhost=qa,' 'the advice keeps that broker'
    goes "localhost:5 vhost 'qa'" 'and works' --vhost=qa
done
environment 'url = ${env:LILYQ_URL}' 'management_url = ${env:LILYQ_MANAGEMENT_URL}'
LILYQ_MANAGEMENT_URL=http://localhost:9 goes "localhost:5 vhost 'shop'" \
    'an environment may refer to both variables'

environment 'management_url = http://localhost:7'
goes "localhost:5 vhost 'shop'" 'the variable gives the URL for an API' -v
like "$err" 'management API from .*localhost:7' 'which a write then checks it against'
LILYQ_MANAGEMENT_URL=http://localhost:9 stops LILYQ_MANAGEMENT_URL 'and no variable replaces'
LILYQ_URL='' AMQP_URL=amqp://u@localhost:5 LILYQ_MANAGEMENT_URL=http://localhost:9 \
    stops LILYQ_MANAGEMENT_URL 'wherever the broker URL is from'

environment 'policies = no' '[broker]' 'username = u'
goes "localhost:5 vhost 'shop'" 'an environment may name no place'
environment 'policies = no' '[broker]' 'url = amqp://u@localhost:4/shop'
stops LILYQ_URL 'an inherited URL counts'

environment 'url = ${env:STAGING_URL}'
STAGING_URL=$LILYQ_URL goes "localhost:5 vhost 'shop'" 'a reference is followed'
run "$lilyq" apply --env staging
like "$status $err" "^2 .*'STAGING_URL' is not set.*LILYQ_URL cannot be checked" \
    'and no variable stands in for one that has no value'
run "$lilyq" policies --env staging
exits 0 'but a command that does not connect needs no secret'
environment "url = $LILYQ_URL" 'management_url = ${env:STAGING_API}'
LILYQ_MANAGEMENT_URL=http://localhost:9 goes "localhost:5 vhost 'shop'" \
    'except for the API of a broker that agrees'

done_testing
