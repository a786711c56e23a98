#!/bin/bash
#
# lilyq export --owner writes what that owner should keep.

# A whole file covers the broker, so this script starts its own.
unset BROKER_PORT
# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# owns OWNER FILTER [OPTION...]: syncs the definitions that the jq filter gives
owns() {
    jq -n --arg owner "$1" --arg vhost "$vhost" '
        def topic($name): {$name, type: "topic"};
        def bind($source; $destination): {$source, $destination, routing_key: "#"};
        def limit($name): {$name, pattern: "^\($name)", definition: {"max-length": 99}};
        def access($user): {$user, $vhost, configure: ".*", write: ".*", read: ".*"};
        {lilyq_owner: $owner, exchanges: []} + '"$2" >"$1.json"
    on_broker sync --yes "${@:3}" "$1.json"
    ((status == 0)) || bail_out "$out$err"
}

bind_by_hand() {
    api POST "bindings/$vhost/e/$1" '{"routing_key": "by-hand"}'
}

# Everything on the broker but the owners' lists.
state() {
    api GET definitions | jq -S 'map_values(arrays |
        map(select(.source // .name // "" | startswith("lilyq.owner.") | not)) | sort)'
}

# round_trip WHAT [OPTION...]: exports shop to kept.json, and deploys that; sets $said
round_trip() {
    local -r before=$(state)
    on_broker export --owner shop "${@:2}"
    said=$err
    echo "$out" >kept.json
    on_broker sync --yes "${@:2}" kept.json
    exits 0 "$1: the export is deployed"
    is "$(state)" "$before" 'which changes nothing'
    on_broker diff "${@:2}" kept.json
    exits 0 'and leaves no drift'
    on_broker export --owner shop "${@:2}"
    is "$out" "$(<kept.json)" 'the next export has the same bytes'
}

# The exchanges, queues, policies and bindings of kept.json.
kept() {
    jq -r '[(.exchanges, .queues, .policies | map(.name)),
        (.bindings | map("\(.source)>\(.destination)")) | join(" ")] | join("; ")' kept.json
}

new_vhost
owns billing '{exchanges: [topic("money", "events")], queues: [{name: ("bill", "both")}]}'
owns shop '{exchanges: [topic("events")], queues: [{name: ("orders", "both")}],
    bindings: [bind("money"; "orders"), bind("events"; "bill")]}'
owns billing '{exchanges: [topic("money", "events")], policies: [limit("bill", "hotfix")],
    queues: [{name: ("bill", "both", "many.\(range(10; 30))")}],
    bindings: [bind("money"; "bill"), bind("events"; "orders")]}'
declare_queue hotfix '{"durable": true}'
for ends in money/q/hotfix events/q/bill events/e/money; do
    bind_by_hand "$ends"
done
round_trip 'two owners'
is "$(kept)" 'events; both hotfix orders; hotfix; events>bill money>hotfix money>orders' \
    'it has what is its own, shared or unlisted'
has "$said" "1 policy of vhost '$vhost' is left out, as listed by owner 'billing': 'bill'" \
    'the rest is named with its owner'
has "$said" "but kept, as in force on objects of the file: 'hotfix'" 'and so is a policy that has to stay'
like "$said" "21 queues [^:]*: 'bill', 'many.10', [^:]* 'many.18' and 11 more" 'many share a warning'
has "$said" "with the destination: 'events' -> 'bill' (key 'by-hand')" 'bindings are named too'
on_broker export
is "$(jq '.queues | length' <<<"$out")" 24 'without an owner, all is exported'

api POST "bindings/$vhost/e/lilyq.owner.billing/e/lilyq.owner.billing" '{"routing_key": "x"}'
on_broker export --owner shop
like "$status $err" "^0 .*other owners' objects: that of owner 'billing' is damaged" \
    'a damaged list gets a warning'
api DELETE "bindings/$vhost/e/lilyq.owner.billing/e/lilyq.owner.billing/x"

new_vhost
owns shop '{exchanges: [topic("events", "mail.dlx", "dlx")], policies: [limit("mail", "unused")],
    queues: [{name: ("mail.dead", "dead")},
        {name: "mail", arguments: {"x-dead-letter-exchange": "mail.dlx"}},
        {name: "mail.wait", arguments: {"x-dead-letter-exchange": "events", "x-message-ttl": 3600000}},
        {name: ("orders", "sms"), arguments: {"x-dead-letter-exchange": "dlx"}}],
    bindings: [bind("events"; "mail", "sms"), bind("mail.dlx"; "mail.dead"), bind("dlx"; "dead")]}'
pika "for name in 'mail', 'mail.wait', 'sms': channel.basic_publish('', name, b'x')"
owns shop "($(<shop.json)"' | del(.[][]? | select(.name // .destination | test("mail|sms"))))'
counted() {
    [[ $(api GET "queues/$vhost" | jq 'map(.messages) | add') == 3 ]]
}
wait_until 'the messages are counted' counted
round_trip 'retired queues'
is "$(kept)" 'dlx events; dead orders; unused; dlx>dead' 'they are left out, with what only they need'
has "$said" "as retired: 'mail', 'mail.dead', 'mail.wait', 'sms'" 'and named'

new_vhost
owns shop '{exchanges: [topic("events"), topic("own") + {auto_delete: true}],
    queues: [{name: "mine", auto_delete: true, arguments: {"x-expires": 900000}}],
    bindings: [bind("own"; "mine")]}'
declare_queue pod '{"durable": true, "auto_delete": true}'
for name in inner outer; do
    declare_exchange "$name" '{"type": "topic", "durable": true, "auto_delete": true}'
done
for ends in events/q/pod inner/q/pod outer/e/inner events/e/outer; do
    bind_by_hand "$ends"
done
round_trip 'auto-delete objects'
is "$(kept)" 'events own; mine; ; own>mine' 'only those stay that the owner lists'
has "$said" "once its client has gone: 'mine'" 'with a warning'
has "$said" "left out, as auto-delete: 'pod'" 'the others are named'
run pika "
channel.queue_bind(channel.queue_declare('reply', exclusive=True).method.queue, 'events')
subprocess.run(sys.argv[2:], check=True)" "$lilyq" export --owner shop --url "$url" "${managed[@]}"
is "$out" "$(<kept.json)" 'an exclusive queue is left out'
has "$err" "as exclusive or server-named: 'reply'" 'and named'

new_vhost
scope=queues
at_least 3.12 && scope=quorum_queues
owns billing '{queues: [{name: "bill"}], policies: [limit("unused"), limit("late") + {"apply-to": "'$scope'"}]}'
owns shop '{queues: [{name: "orders"}],
    policies: [limit("bill") | .definition.overflow = "reject-publish-dlx"]}'
declare_queue late '{"durable": true}'
on_broker export --owner shop --to-quorum
echo "$out" >kept.json
is "$(kept)" '; late orders; bill late; ' "a conversion leaves out the other owner's objects"
has "$out" reject-publish-dlx 'but knows that its queue stays classic'
on_broker sync --yes --publishers-stopped kept.json
exits 0 'it is deployed'
on_broker diff kept.json
exits 0 'and leaves no drift'

new_vhost
# shellcheck disable=SC2016 # jq's variable
owns billing '{vhosts: [{name: $vhost}], queues: [{name: "bill", $vhost}],
    users: [{name: ("biller", "common"), password: "long-enough", tags: []}],
    permissions: [access("biller")],
    parameters: [limit("orders", "unused") | {component: "operator_policy", $vhost, name, value: del(.name)}]}' \
    --whole-file
owns shop '{vhosts: [{name: "a"}], users: [{name: "common", password: "long-enough", tags: []}],
    permissions: [access("biller") | .vhost = "a"]}' --whole-file
declare_queue orders '{"durable": true, "arguments": {"x-max-length": 500}}'
api PUT permissions/%2F/biller '{"configure": "", "write": "", "read": ""}'
api PUT user-limits/biller/max-channels '{"value": 5}'
round_trip 'a whole file' --whole-file
is "$(jq -c '[.users[].name | select(IN("biller", "common"))], [.parameters[].name],
    [.permissions[] | select(.user == "biller").vhost]' kept.json | xargs)" '[common] [orders] [a]' \
    "the other owner's records are left out, but no permission that this one lists"
has "$said" "3 records are left out, as listed by owner 'billing'" 'with a warning'
has "$said" '2 records are left out with the user' "and so are its user's unlisted records"

done_testing
