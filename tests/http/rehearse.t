#!/bin/bash
#
# The virtual host of a rehearsal goes whatever happens after it was made; if it
# cannot be deleted, its name is told.

. "${BASH_SOURCE[0]%/*}/lib.sh"
reserve_port

cat >lilyq.ini <<'END'
[queue:a]
exchange_name = orders
routing_key = a
retry_attempts = 1
retention.main_max_messages = 1000
retention.main_max_bytes = 1000000
retention.retry_bucket_max_messages = 100
retention.retry_bucket_max_bytes = 100000
retention.dead_letter_max_messages = 500
retention.dead_letter_max_bytes = 500000
END

export LILYQ_PASSWORD=$password

# Nothing listens for AMQP.
rehearse() {
    run "$lilyq" rehearse --url "amqp://someone@$closed/a%2Fb" \
        --management-url "http://127.0.0.1:$port"
    exits 1 'without a broker to try it on, nothing is rehearsed'
    has "$err" 'lilyq: nothing rehearsed' 'and it says so'
    hasnt "$out$err" "$password" 'the password is not shown'
}

# What was changed, without the number in the name.
changes() {
    grep -oE '(PUT|POST|DELETE) /api/[^ ]+' requests | # bodies may have no end of line
        sed -E 's/-[0-9a-f]+-[0-9a-f]+$//'
}

peer good
rehearse
is "$(changes)" 'PUT /api/vhosts/lilyq-rehearse
POST /api/definitions/lilyq-rehearse
DELETE /api/vhosts/lilyq-rehearse' 'the virtual host is made, and deleted'
end_peer

peer put500
rehearse
is "$(changes | tail -n +3 | sort -u)" 'DELETE /api/vhosts/lilyq-rehearse' \
    'a deletion that fails is tried again'
like "$err" "virtual host 'lilyq-rehearse-[0-9a-f-]+' is left behind: " \
    'and what is left is named'
end_peer

done_testing
