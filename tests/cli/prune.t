#!/bin/bash
#
# What lilyq prune wants to know before it asks any broker.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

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
    run "$lilyq" prune "${@:2}" </dev/null
    exits 2 "refuses: ${*:2}"
    is "$out" '' 'and prints nothing'
    has "$err" "$1" 'and it says why'
}

refuses "'--yes' or '--expect COUNT' is required without a terminal; '--dry-run' counts the queues, and the steps for '--max-steps'"
refuses "'--expect' must be a whole number, at least 0, not 'few'" --expect few
refuses "'--max-steps' must be a whole number, at least 0, not 'few'" --expect 0 --max-steps few
refuses "give its URL with '--management-url'" --dry-run

done_testing
