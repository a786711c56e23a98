#!/bin/bash
#
# --yes answers the question of each command that asks, and lifts no other check.

. "${BASH_SOURCE[0]%/*}/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"

managed() {
    run "$lilyq" "$@" --url "$url" --management-url "$management"
}

begin classic
fill 3
dlq discard -m orders
exits 2 'without a terminal, nobody can answer'
has "$err" "'--yes'" 'and the refusal names --yes'
dlq discard -m --yes --expect 2 orders
exits 4 '--expect still holds beside it'
dlq discard -m --yes --dry-run orders
exits 3 'as does --dry-run'
is "$(numbers orders.dlq.v2)" '1 2 3' 'so all messages stay'
dlq discard -m -y --journal gone.jsonl orders
exits 0 'it answers for discard'
has "$err" 'This deletes 3 messages' 'which says what it does'
is "$(numbers orders.dlq.v2)" '' 'and does it'
dlq restore -q --yes gone.jsonl
exits 0 'it answers for restore'
is "$err" '' 'which -q keeps silent'

dlq replay -m --yes --expect 3 orders
exits 4 'where there is no question, it does not allow a queue without consumers'
has "$err" "queue 'orders' has no consumer" 'for that reason'
api DELETE "bindings/$vhost/e/orders/q/orders/orders"
dlq replay -m --yes orders
exits 4 'it does not allow what no question offers'
has "$err" "it is not bound to exchange 'orders'" 'such as retries that reach no queue'
api POST "bindings/$vhost/e/orders/q/orders" '{"routing_key":"orders"}'
dlq replay -m --yes orders
exits 0 'it answers for replay'
has "$err" 'no consumer' 'which names a queue without consumers'
is "$(numbers orders)" '1 2 3' 'and the messages are back'

new_vhost
rm lilyq.ini
# queues ARGUMENTS NAME...: writes definitions.json
queues() {
    jq -n --argjson arguments "$1" \
        '{queues: [$ARGS.positional[] | {name: ., durable: true, arguments: $arguments}]}' \
        --args "${@:2}" >definitions.json
}
names() {
    api GET "queues/$vhost" | jq -r '[.[].name] | sort | join(" ")'
}

queues '{}' a b c d
managed apply --confirm --yes
exits 0 'it answers for apply'
queues '{"x-max-length": 5}' a
managed apply --confirm --yes
exits 4 'but ends no conflict'
hasnt "$err" --yes 'and agrees to no command that is advised'
managed migrate --confirm --yes
exits 4 'it does not say that publishers are stopped'
managed migrate --confirm --yes --publishers-stopped
exits 0 'it answers for migrate'
is "$(api GET "queues/$vhost/a" | jq '.arguments["x-max-length"]')" 5 'which replaces the queue'

managed prune --owns-vhost --dry-run -o json --only b
cp "$out_file" steps.json
managed prune --owns-vhost --yes --expect 2
exits 4 '--expect still holds for prune'
managed prune --owns-vhost --yes --max-steps 2
exits 4 'as does --max-steps'
is "$(names)" 'a b c d' 'so all queues stay'
managed prune --yes --steps steps.json
is "$(names)" 'a c d' 'it adds nothing to saved steps'
api POST "exchanges/$vhost/amq.default/publish" \
    '{"properties":{},"routing_key":"d","payload":"1","payload_encoding":"string"}' >/dev/null
managed prune --owns-vhost --yes --only d
is "$(names)" 'a c d' 'it deletes no queue with a message'
managed prune --owns-vhost -y --only c
exits 0 'it answers for prune'
has "$err" "delete queue 'c'" 'which shows its steps'
is "$(names)" 'a d' 'and takes them'

done_testing
