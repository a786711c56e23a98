#!/bin/bash
#
# What lilyq migrate wants to know before it asks any broker.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
reserve_port

cat >lilyq.ini <<'END'
[queue:orders]
exchange_name = orders
routing_key = orders
retention.main_max_messages = 1
retention.main_max_bytes = 1
retention.retry_bucket_max_messages = 1
retention.retry_bucket_max_bytes = 1
retention.dead_letter_max_messages = 1
retention.dead_letter_max_bytes = 1
END

# refuses ERROR ARGUMENT...
refuses() {
    run "$lilyq" migrate "${@:2}" </dev/null
    exits 2 "refuses: ${*:2}"
    is "$out" '' 'and prints nothing'
    has "$err" "$1" 'and it says why'
}

refuses "give its URL with '--management-url'"
refuses "give its URL with '--management-url'" --dry-run -o json
refuses "'--drain-timeout' must be" --drain-timeout soon
refuses "'--output' must be text, json or markdown, not 'tree'" -o tree
refuses 'nobody can confirm without a terminal' --confirm
refuses "needs '--policies'" --no-policies --priority 1
printf '[broker]\nconfirm = yes\n' | cat - lilyq.ini >confirm.ini
refuses 'nobody can confirm without a terminal' --management-url "http://$closed" confirm.ini
for way in --yes --no-confirm --dry-run; do
    run "$lilyq" migrate "$way" --url "amqp://$closed" --management-url "http://$closed" confirm.ini
    exits 1 "with $way, the key confirm does not keep a migration from connecting"
done
refuses "give its URL with '--management-url'" --no-confirm confirm.ini

run "$lilyq" migrate --url "amqp://$closed" --management-url "http://$closed"
exits 1 'a broker that cannot be reached is a failure'
has "$err" 'lilyq: nothing was changed' 'and it says that nothing was changed'

done_testing
