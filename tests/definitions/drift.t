#!/bin/bash
#
# Where "in sync" depends on what a broker does: default queue types, the weights of a
# consistent-hash exchange, and what federation declares.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

compare() {
    run "$lilyq" diff --url "$url" "${managed[@]}" "$@"
}

# defaults TYPE: vhosts.json gives the vhost this default
defaults() {
    jq -n "{vhosts: [{name: \"$vhost\", metadata: {default_queue_type: \"$1\"}}]}" >vhosts.json
}

type_of() {
    api GET "queues/$vhost/$1" | jq -r .type
}

echo '{"exchanges": [], "queues": [{"name": "work"}]}' >work.json
new_vhost
defaults quorum
pika 'channel.queue_declare("work", durable=True)'
compare work.json vhosts.json
like "$status $out" "^3 .*x-queue-type is 'classic', plan says 'quorum'" \
    'a classic queue does not pass for one of the default type'

if at_least 3.11; then
    api PUT "vhosts/$vhost" '{"default_queue_type": "quorum"}'
    compare work.json vhosts.json
    like "$status $out" "^3 .*x-queue-type is 'classic'" 'nor if it is older than the default'

    new_vhost
    defaults quorum
    apply work.json vhosts.json
    like "$status $err" '^0 .*default_queue_type is not shown' 'AMQP cannot check the default'
    apply work.json vhosts.json "${managed[@]}"
    like "$status $err" "^0 vhosts.json:[0-9]+: warning: .*default_queue_type is 'classic' there" \
        'apply warns if the vhost has another'
    compare work.json vhosts.json
    like "$status $out" "^0 .*default_queue_type is 'classic', plan says 'quorum'" 'diff notes it'
    node_ctl -q update_vhost_metadata "$vhost" --default-queue-type quorum
    compare work.json vhosts.json
    is "$status $out" '0 ' 'the advice mends it'
    ok 'and the application can declare' pika 'channel.queue_declare("work", durable=True)'

    new_vhost
    defaults classic
    api PUT "vhosts/$vhost" '{"default_queue_type": "quorum"}'
    apply work.json vhosts.json "${managed[@]}"
    is "$(type_of work)" classic "a file's classic default counts too"

    new_vhost
    api PUT "vhosts/$vhost" '{"default_queue_type": "stream"}'
    apply work.json
    apply work.json
    is "$status $(type_of work)" '0 stream' 'apply of a stream by default can be repeated over AMQP'
    api PUT "vhosts/$vhost" '{"default_queue_type": "classic"}'
    run "$lilyq" diff --url "$url" work.json
    exits 3 'but without that default, a stream is drift'
fi

# weights KEY: d.json binds two queues with it
weights() {
    jq -n --arg key "$1" '{exchanges: [{name: "hash", type: "x-consistent-hash"}],
        queues: [{name: ("a", "b")}],
        bindings: [{source: "hash", destination: ("a", "b"), routing_key: $key}]}' >d.json
}

new_vhost
weights 1
apply d.json "${managed[@]}"
weights 9
before=$(contents)
apply d.json "${managed[@]}"
like "$status $err" '^4 .*delete every binding between the two.*2 conflicts' \
    'a changed weight is a conflict'
is "$(contents)" "$before" 'and nothing is written'
pika 'channel.queue_bind("a", "hash", "9")'
compare -o json d.json
is "$(jq '[.findings[].advice | contains("delete every binding")] | [length, all]' -c <<<"$out")" \
    '[3,true]' 'diff advises the same, whether the new weight is bound or not'
pika 'for queue, key in "a1", "a9", "b1":
    channel.queue_unbind(queue, "hash", key)'
apply d.json "${managed[@]}"
is "$(pika 'for key in range(100):
    channel.basic_publish("hash", str(key), "", mandatory=True)
print([channel.queue_declare(name, passive=True).method.message_count > 0 for name in "ab"])')" \
    '[True, True]' 'after which both queues get messages'

# A queue for the check of a replaced key would take its share of such an exchange's messages.
new_vhost
weights 1
jq '.lilyq_owner = "shop"' d.json >hashed.json
jq '.bindings[].source = "amq.fanout"' hashed.json >d.json
on_broker apply hashed.json
on_broker sync --yes d.json
like "$status $err" "^4 .*cannot check .* of exchange 'hash'.*--publishers-stopped" \
    "sync does not take the last bindings from a plugin's exchange"
on_broker sync --yes --publishers-stopped d.json
exits 0 'until its publishers have stopped'
jq '.bindings += [{source: "amq.topic", destination: "a", routing_key: "k"}]' hashed.json >d.json
on_broker sync --yes --publishers-stopped d.json
jq '.bindings[-1] += {destination: "hash", destination_type: "exchange"}
    | .bindings += [{source: "amq.direct", destination: "a", routing_key: "new"}]' d.json >shared.json
on_broker sync --yes shared.json
unlike "$status $err" '^[^0]|former key' 'a key that moves to such an exchange needs no check'

is_linked() {
    api GET "bindings/$upstream" |
        jq -e 'any(.[]; .source == "orders" and .destination_type == "exchange")' >/dev/null
}

queue work >lilyq.ini
"$lilyq" plan -q --fail-on never -o definitions lilyq.ini |
    jq 'del(.vhosts, (.[] | arrays)[].vhost)' >d.json
new_vhost
apply lilyq.ini
upstream=$vhost upstream_url=$url
new_vhost
apply lilyq.ini
api PUT "parameters/federation-upstream/$vhost/up" \
    "{\"value\": {\"uri\": \"${upstream_url/@/:$BROKER_PASSWORD@}\"}}"
api PUT "policies/$vhost/link" '{"pattern": "^orders$", "definition": {"federation-upstream": "up"}}'
deadline=$((SECONDS + patience))
until is_linked; do
    ((SECONDS < deadline)) || bail_out 'the federation link did not start'
    pause 0.2
done
url=$upstream_url
for file in lilyq.ini d.json; do
    compare --owns-vhost "$file"
    is "$status $out" '0 ' "a federation link is no drift upstream of $file"
done

no_password_shown
done_testing
