#!/bin/bash
#
# lilyq import from a broker: entries that v2 declared come back, and others are
# what a migration makes of them.

. "${BASH_SOURCE[0]%/*}/lib.sh"

management=http://127.0.0.1:$BROKER_API_PORT

# From $vhost.
import() {
    run "$lilyq" import --url "$url" --management-url "$management"
}

# declare: what the lines on standard input say, in $vhost
declare_lines() {
    api POST "definitions/$vhost" "$("$root/tests/lib/definitions" |
        jq '{exchanges, queues, bindings, policies} | del(.[][].vhost)')"
}

limits='retention.main_max_messages = 1000
retention.main_max_bytes = 1000000
retention.retry_bucket_max_messages = 100
retention.retry_bucket_max_bytes = 100000
retention.dead_letter_max_messages = 10
retention.dead_letter_max_bytes = 10000'

new_vhost
import
exits 2 'an empty vhost has nothing to import'
has "$err" "vhost '$vhost' has no queues" 'and it says why'

cat >planned.ini <<END
[defaults]
$limits

[queue:invoices]
exchange_name = shop
routing_key = invoices
queue_type = quorum
dead_letter_exchange = failed
retry_attempts = 3

[queue:orders; new]
exchange_name = shop
routing_key = orders
max_priority = 5
retry_attempts = 4
max_retry_backoff_millis = 5000
retry_jitter_ratio = 0.2

[queue:reports]
exchange_name = shop
routing_key = reports
auto_delete = true
END
apply --management-url "$management" --ignore 'LQ044:orders; new' planned.ini
definitions before.json
import
exits 0 'what was applied is adopted'
definitions after.json
same after.json before.json 'and stays as it is'
like "$err" "^lilyq: adopted: $management vhost '$vhost' holds what the 3 entries plan\$" \
    'and one line says so'
printf '%s\n' "$out" >imported.ini
run "$lilyq" diff --against planned.ini imported.ini
exits 0 'the entries plan the same'
has "$err" 'no change' 'and nothing else'

api GET "definitions/$vhost" >exported.json
run "$lilyq" import --definitions exported.json
exits 0 'what the broker exports is adopted as well'
is "$(tail -n +2 <<<"$out")" "$(tail -n +2 imported.ini)" 'with the same entries'

new_vhost
declare_lines <<'END'
exchange shop direct
queue orders dead-letter-exchange= dead-letter-routing-key=orders.dead
queue orders.wait message-ttl=30000 dead-letter-exchange=shop dead-letter-routing-key=created
queue orders.dead
binding shop created orders
END
import
exits 3 'retries of another kind are not adopted'
has "$out" "wait for a retry in 'orders.wait' (30000 ms)" 'but known'
printf '%s\n' "$out" >nearest.ini
run "$lilyq" migrate --url "$url" --management-url "$management" nearest.ini
exits 0 'a migration brings the broker to the entry'
import
exits 0 'which is then adopted'
has "$out" "no entry for 1 queue whose dead letters go to queues of v2: 'orders.wait'" \
    'and says what is left'

no_password_shown
done_testing
