#!/bin/bash
#
# lilyq dlq replay mends letters, and lets them go on with their retries.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"

event=11111111-1111-4111-8111-111111111111

# Letters wait so long that they are still in their bucket when it is looked at.
goes_on() {
    queue orders "queue_type = $type" 'retry_attempts = 2' \
        'retry_backoff_millis = 50000' 'retry_jitter_ratio = 0.2' >slow.ini
    apply -q --no-policies slow.ini
    local retry bucket
    for retry in 1 2; do
        framework odd plan.json orders \
            "{\"x-lily-event-id\": \"$event\", \"x-retry-count\": $retry}"
        dlq replay -m --expect 1 --continue --allow-no-consumer \
            --set-header x-by=jane --set-header 'x-note=late, but fine' \
            orders slow.ini
        exits 0 "$type: a letter goes on with retry $retry"
        bucket=$("$lilyq" explain -q -o json --event-id $event orders slow.ini |
            jq -r --argjson retry $retry '.retries[] | select(.retry == $retry)
                | .buckets[] | select(.possible).queue')
        is "$(framework show "$bucket" | jq -r '.headers["x-retry-count"]')" \
            "$retry" "and waits in $bucket, which 'lilyq explain' names"
        is "$(framework show "$bucket" |
            jq -r '.headers | "\(.["x-by"]): \(.["x-note"])"')" \
            'jane: late, but fine' 'with the headers that were set'
        api DELETE "queues/$vhost/$bucket/contents"
    done
}

mends() {
    framework odd plan.json orders \
        '{"x-lily-event-id": null, "x-lily-content-kind": "Order"}'
    framework odd plan.json orders '{"x-lily-event-id": null}'
    local -r mends=(--set-header "x-lily-event-id=${event%111}777"
        --set-header x-lily-content-kind=order-created)
    dlq replay -m --expect 2 --allow-no-consumer "${mends[@]}" orders
    exits 4 "$type: two letters never get the same event id"
    has "$err" '2 of 2 messages would get the same x-lily-event-id' 'and it says so'
    consume well 2 1
    dlq replay -m --expect 1 --limit 1 "${mends[@]}" orders
    exits 0 "$type: one is mended"
    is "$(consumed)" 'admitted 111111111777 0' 'and admitted'
}

for kind in classic quorum; do
    begin $kind
    mends
    api DELETE "queues/$vhost/orders.dlq.v2/contents"
    goes_on
    rm -f lilyq-*
done

no_password_shown
done_testing
