#!/bin/bash
#
# What lilyq rehearse wants to know before it asks any broker.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
reserve_port

cat >lilyq.ini <<'INI'
[queue:orders]
exchange_name = orders
routing_key = orders
retention.main_max_messages = 1
retention.main_max_bytes = 1
retention.retry_bucket_max_messages = 1
retention.retry_bucket_max_bytes = 1
retention.dead_letter_max_messages = 1
retention.dead_letter_max_bytes = 1
INI

# refuses ERROR ARGUMENT...
refuses() {
    run "$lilyq" rehearse "${@:2}" </dev/null
    exits 2 "refuses: ${*:2}"
    is "$out" '' 'and prints nothing'
    has "$err" "$1" 'and it says why'
}

refuses "give its URL with '--management-url'"
refuses "'--scale' must be a number over 0 and up to 1, such as 0.01, not '0'" --scale 0
refuses "'--scale' must be a number over 0 and up to 1, such as 0.01, not '1.5'" --scale 1.5
refuses "'--scale' must be a number over 0 and up to 1, such as 0.01, not 'fast'" --scale fast
refuses "'--tolerance' must be" --tolerance soon
refuses "'--priority' needs '--policies'" --no-policies --priority 1
refuses "'--output' must be text, json or junit, not 'tree'" -o tree

run "$lilyq" rehearse --definitions none.json --management-url "http://$closed"
exits 1 'a file of definitions that cannot be read is a failure'
has "$err" 'none.json' 'and is named'
run "$lilyq" rehearse --url "amqp://$closed" --management-url "http://$closed"
exits 1 'a broker that cannot be reached is a failure'
has "$err" 'lilyq: nothing rehearsed' 'and it says that nothing was rehearsed'

done_testing
