#!/bin/bash
#
# Errors about input of the wrong shape or language quote no password in it.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

uri=amqp://app:hunter2@mq
file='{"users": [{"name": "app", "password": "hunter2"}], "queues": []}'
string=$(jq -n --arg text "$file" '$text')

# hides NAME TEXT SUFFIX...: as a file with each suffix
hides() {
    local suffix seen='' statuses=''
    for suffix in "${@:3}"; do
        printf '%s\n' "$2" >"input.$suffix"
        run "$lilyq" plan "input.$suffix"
        seen+=$out$err statuses+=$status
        [[ $suffix == json ]] || continue
        run "$lilyq" import --definitions input.json
        seen+=$out$err
    done
    like "$statuses" '^2+$' "$1 is refused"
    hasnt "$seen" hunter2 'without the password'
}

hides 'a list of definitions' "[$file]" ini json
hides 'the same on many lines' "$(jq -s . <<<"$file")" ini json
hides 'definitions as a string' "$string" ini json
hides 'a string in place of a list' "{\"queues\": $string}" json
hides 'a URL in place of a queue' "{\"exchanges\": [], \"queues\": [\"$uri\"]}" json
hides 'a URL in place of a number' \
    "{\"queues\": [{\"name\": \"q\", \"arguments\": {\"x-expires\": \"$uri\"}}]}" json
hides 'a wrapper with a syntax error' '{"data": {"password" "hunter2"}}' json
hides "Erlang's configuration" $'% broker\n[{rabbit, [{default_pass,\n<<"hunter2">>}]}].' ini
hides 'a password by itself' hunter2 ini
hides 'one in Base64' hunter2A== ini
hides 'one below a misspelt header' $'[borker]\nhunter2' ini
hides 'a URL behind a header' "[broker] url = $uri" ini
hides 'a URL in an open header' "[broker:test url = $uri"$'\nother = 1' ini
hides 'a URL as a header' "[brokr $uri]" ini
hides 'a URL as a choice' $'[queue:q]\nqueue_type = '"$uri" ini
hides 'two lines that were joined' $'[queue:q]\nretry_attempts = 3 password=hunter2' ini
hides 'the second half of a URL' $'[broker]\nhunter2@mq:5672' ini

run "$lilyq" plan - <<<"[$file]"
has "$err" '<stdin>: looks like a JSON array' 'a list is named as the cause'
run "$lilyq" plan - <<<$'[queue:q]\nqueue_type = password.reset'
has "$err" "not 'password.reset'" 'a name with such a word is still quoted'

done_testing
