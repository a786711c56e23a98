#!/bin/bash
#
# Migrations at the limits: an auto-delete queue, a token that expires, a global
# prefetch, and the policy that a partial migration leaves.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

jq -n '{queues: [{name: "a"}, {name: "b"}], policies: [], bindings: [("a", "b")
    | {source: "amq.direct", destination: ., routing_key: .}]}' >base.json
quorum='.queues[].arguments = {"x-queue-type": "quorum"}'

deploy '.queues[0].auto_delete = true'
pika 'channel.basic_publish("", "a", "waits")'
on_broker sync --yes --publishers-stopped base.json
exits 4 'an auto-delete queue with a message is not replaced'
pika 'channel.queue_purge("a")'
on_broker sync --yes base.json
like "$status $err" '^4 .*auto-delete.*--publishers-stopped' 'nor one that may get some'
on_broker sync --yes --publishers-stopped base.json
exits 0 'but one that stays empty is'

write "$quorum"
if ! at_least 4.3.0; then # which denies a global prefetch
    pika 'channel.basic_qos(prefetch_count=2, global_qos=True)
channel.basic_consume("a", print)
subprocess.run(sys.argv[2:], check=False)' \
        "$lilyq" migrate --dry-run --url "$url" "${managed[@]}" d.json 2>said
    is "$(grep -c 'global prefetch' said)" 1 'a dry run warns of a global prefetch'
fi

# with_token SECONDS COMMAND...: as a user whose password looks like such a token
with_token() {
    local token
    token=eyJhbGciOiJIUzI1NiJ9.$(printf '{"sub":"???>>>","exp":%d}' $((EPOCHSECONDS + $1)) |
        basenc --base64url | tr -d '=\n').c2ln
    api PUT "users/$user" "{\"password\": \"$token\", \"tags\": \"administrator\"}"
    LILYQ_PASSWORD=$token url=$user_url on_broker "${@:2}"
}

new_user ci '.*' '.*' '.*'
before=$(contents)
with_token 29 sync --yes d.json
like "$status $err" '^4 .*token expires in' 'a token that is about to expire is refused'
is "$(contents)" "$before" 'before any write'

# On every version, this limit could drop messages of the queue that stays classic.
deploy "$(policy all . 0 '"max-length": 50')"
write "$quorum | $(policy all . 0 '"max-length": 40')"
new_user deployer '.*' '.*' '.*'
with_token 3600 migrate --no-confirm --policies --only a d.json
like "$status $err" "^0 .*'lilyq.migrate.[0-9a-f]*' stays" 'a partial migration leaves a policy'
jq '.queues[1].arguments = {} | .policies[0].definition["max-length"] = 60' d.json >more.json
on_broker apply --policies --only all more.json
has "$err" "instead for queue 'b'; a migration is unfinished" 'which a later change names'
jq 'del(.queues[1], .bindings[1])' more.json >d.json
on_broker sync --yes --owns-vhost d.json
is "$status $(api GET "policies/$vhost" | jq -c '[.[].name]')" '0 ["all"]' \
    'and which is deleted with its last queue'

done_testing
