#!/bin/bash
#
# lilyq prune leaves what others use, and the routes that remaining queues need.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/migrate/prune.sh
. "$root/tests/migrate/prune.sh"

# add_binding EXCHANGE QUEUE KEY
add_binding() {
    api POST "bindings/$vhost/e/$1/q/$2" "{\"routing_key\":\"$3\"}"
}

# keys EXCHANGE: prints the keys of its bindings
keys() {
    api GET "exchanges/$vhost/$1/bindings/source" | jq -r 'map(.routing_key) | sort | join(" ")'
}

# names queues|exchanges PREFIX
names() {
    api GET "definitions/$vhost" | jq -r --arg kind "$1" --arg prefix "$2" \
        '.[$kind] | map(.name | select(startswith($prefix))) | sort | join(" ")'
}

# dead_letter_to EXCHANGE KEY: declares the queue "theirs" anew
dead_letter_to() {
    api DELETE "queues/$vhost/theirs" 2>/dev/null
    declare_queue theirs "{\"durable\":true,\"arguments\":
        {\"x-dead-letter-exchange\":\"$1\",\"x-dead-letter-routing-key\":\"$2\"}}"
}

on_shop() {
    queue "$@" | sed 's/^exchange_name.*/exchange_name = shop/'
}

keeps_keys_of_a_main_queue() {
    new_vhost
    former 'retry_attempts = 0'
    sed 's/^routing_key = orders/&.new/' before.ini >lilyq.ini
    apply -q
    add_binding orders orders team-b
    prune --expect 0
    exits 0 'further keys of a main queue are no error'
    is "$(keys orders)" 'mail orders orders.new team-b' 'they stay'
    has "$err" "with key 'orders': if a former plan had that key" 'a warning names --against'
    dead_letter_to orders orders
    prune --expect 0 --against before.ini
    is "$(keys orders)" 'mail orders orders.new team-b' 'a former key stays for dead letters'
    has "$err" "it is on the dead-letter route of queue 'theirs'" 'a warning names their queue'
    dead_letter_to orders mail
    prune --expect 0 --against before.ini
    is "$(keys orders)" 'mail orders.new team-b' 'otherwise the former key goes, and no other'
}

retires_an_entry_beside_others() {
    new_vhost
    queue mail >lilyq.ini
    { queue mail && on_shop cart 'retry_attempts = 1'; } >before.ini
    apply -q before.ini
    add_binding shop cart team-b
    prune --dry-run --against before.ini
    exits 4 "somebody else's key keeps a main queue from being deleted"
    api DELETE "bindings/$vhost/e/shop/q/cart/team-b"
    for route in shop.dlx.v2:cart :cart.dlq.v2; do
        dead_letter_to "${route%:*}" "${route#*:}"
        prune --dry-run --against before.ini
        exits 4 "so do somebody else's dead letters to $route"
        has "$err" "queue 'cart.dlq.v2': it is on the dead-letter route of queue 'theirs'" 'both queues are named'
    done
    dead_letter_to '' mail
    on_shop bills >neighbour.ini
    apply -q neighbour.ini
    declare_queue bills.lilyq-migrate '{"durable":true}'
    add_binding shop bills.lilyq-migrate bills
    prune --expect 3 --against before.ini
    exits 0 'an entry is retired while a neighbour on its exchange migrates'
    is "$(names queues cart)" '' 'its queues are deleted'
    is "$(names exchanges shop)" 'shop shop.dlx.v2' 'the shared exchanges stay'
    is "$(keys shop), $(keys shop.dlx.v2)" 'bills bills, bills' "with the neighbour's bindings"
}

keeps_exchanges_that_others_name() {
    new_vhost
    queue mail >lilyq.ini
    { queue mail && on_shop cart 'retry_attempts = 1'; } >before.ini
    apply -q before.ini
    declare_exchange theirs '{"type":"topic","arguments":{"alternate-exchange":"shop"}}'
    api PUT "policies/$vhost/theirs" \
        '{"pattern":"^theirs","definition":{"dead-letter-exchange":"shop.dlx.v2"}}'
    prune --expect 3 --against before.ini
    like "$status $err" "^4 .*delete queue 'cart': it is on the route of the alternate exchange of 'theirs'" \
        'a queue that gets the messages of an alternate exchange stays'
    api DELETE "bindings/$vhost/e/shop/q/cart/cart"
    prune --expect 3 --against before.ini
    is "$(names exchanges shop)" 'shop shop.dlx.v2' 'alternate and dead-letter exchanges stay'
}

# needs_queue QUEUE NAME [ARGUMENT...]: tests that "theirs" keeps a queue from being deleted
needs_queue() {
    prune --dry-run "${@:3}"
    has "$err" "cannot delete queue '$1': it is on the dead-letter route of queue 'theirs'" "$2"
}

follows_every_dead_letter_route() {
    new_vhost
    queue mail >lilyq.ini
    { queue mail && on_shop cart; } >before.ini
    apply -q before.ini
    declare_queue theirs '{"durable":true}'
    api PUT "policies/$vhost/theirs" '{"pattern":"^theirs","definition":
        {"dead-letter-exchange":"shop.dlx.v2","dead-letter-routing-key":"cart"}}'
    needs_queue cart.dlq.v2 'a route that a policy sets is kept' --against before.ini
    api PUT "policies/$vhost/theirs" \
        '{"pattern":"^theirs","definition":{"dead-letter-exchange":"shop.dlx.v2"}}'
    add_binding amq.topic theirs 'bills.*'
    prune --dry-run --against before.ini
    exits 3 'dead letters that keep another key are no obstacle'
    add_binding amq.topic theirs '*'
    needs_queue cart.dlq.v2 'those that may have this key are' --against before.ini
    declare_exchange hop '{"type":"direct","arguments":{"alternate-exchange":"shop.dlx.v2"}}'
    dead_letter_to hop cart
    needs_queue cart.dlq.v2 'so is a route through another exchange' --against before.ini
    declare_exchange orders.dlx.v1 '{"type":"direct"}'
    declare_queue mail.dlq.v1 '{"durable":true}'
    add_binding orders.dlx.v1 mail.dlq.v1 mail
    dead_letter_to orders.dlx.v1 mail
    needs_queue mail.dlq.v1 'and one to a queue of v1'
}

prunes_only_named_entries() {
    local name
    new_vhost
    { queue orders && queue mail && queue unapplied; } >lilyq.ini
    for name in orders mail old older; do
        queue $name 'retry_attempts = 1'
    done >before.ini
    apply -q before.ini
    declare_exchange orders.dlx.v1 '{"type":"direct"}'
    for name in orders mail; do
        declare_queue $name.dlq.v1 '{"durable":true}'
        add_binding orders.dlx.v1 $name.dlq.v1 $name
    done
    prune --dry-run --only old
    exits 2 '--only refuses a name that no file has'
    prune --expect 2 --only mail
    exits 0 'one entry is pruned, although another is not applied yet'
    is "$(keys orders.dlx.v1)" orders "the other entry's v1 queue stays bound"
    prune --expect 3 --only old --against before.ini
    exits 0 '--only may name an entry of the earlier file'
    is "$(keys orders.retry.v2)" 'older.retry.1000ms orders.retry.1000ms' 'other buckets stay'
    prune --expect 4 --only older --only orders --against before.ini
    is "$(names exchanges orders.retry)" '' 'an exchange goes with its last entry'
}

keeps_keys_of_a_main_queue
retires_an_entry_beside_others
keeps_exchanges_that_others_name
follows_every_dead_letter_route
prunes_only_named_entries

no_password_shown
done_testing
