#!/bin/bash
#
# A broker that is killed right after it has declared a quorum queue forgets where
# it keeps what that holds. With RabbitMQ 3.10 and 4.0, the queue then never gets a
# leader again, and looks empty. `lilyq migrate` declares it once more if nothing
# led to it yet, and nothing deletes it otherwise. Buckets are replaced together, so
# several may be forgotten at once.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

migrate() {
    run "$lilyq" migrate --url "$url" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

kill_and_restart() {
    node_end "$BROKER_DIR/server"
    node_boot "$BROKER_DIR"
    node_await "$BROKER_DIR" || bail_out 'the broker did not start again'
}

new_vhost
queue orders 'queue_type = quorum' 'retry_attempts = 2' >old.ini
sed 's/^\(retention.*\) = /&9/' old.ini >new.ini
queue mail 'queue_type = quorum' 'retry_attempts = 0' | tee -a old.ini >>new.ini
apply -q old.ini
letters 0 5 | "$build/tests/broker/letters" "$url" put orders orders >put.out 2>&1 ||
    bail_out "cannot publish: $(<put.out)"
migrate -n -o json new.ini
cp "$out_file" steps.json
stand_ins=(orders.retry.v2.{1000,2000}ms.lilyq-migrate)
declare_queue other '{"durable":true,"arguments":{"x-queue-type":"quorum"}}'
for name in "${stand_ins[@]}"; do
    declare_queue "$name" "$(jq -c --arg name "$name" '.steps[]
        | select(.name == $name and .arguments) | {durable, arguments}' steps.json)"
done
# as if it had been killed before it wrote down where they are
for name in other "${stand_ins[@]}"; do
    node_ctl eval "[{dets:delete(T, '${vhost}_$name'), dets:sync(T)} || T <- dets:all()]." \
        >eval.out 2>&1 || bail_out "cannot make it forget: $(<eval.out)"
done
# a replacement that is not bound yet: the entry of the deleted queue was written down last
api DELETE "bindings/$vhost/e/orders/q/mail/mail" >unbind.out
node_ctl eval "[{dets:insert(T, {'${vhost}_mail', <<\"GONE\">>}), dets:sync(T)} ||
    T <- dets:all(), dets:member(T, '${vhost}_mail')]." >eval.out 2>&1 ||
    bail_out "cannot make it forget: $(<eval.out)"
kill_and_restart

run "$build/tests/migrate/walk" -m "http://127.0.0.1:$BROKER_API_PORT" "$url" \
    'delete quorum other'
if at_least 4.1; then
    exits 0 'a queue that the broker remembers can go'
else
    exits 4 'a queue without a leader stays, as it may hold something'
    has "$err" "queue 'other' has no leader, so nobody knows what it holds" 'and it says so'
fi
migrate new.ini
exits 0 'stand-ins that the broker forgot are declared once more'
is "$(take orders | jq -r '.body | fromjson.order' | paste -sd ' ')" '0 1 2 3 4' \
    'every message is there'
letters 0 3 | "$build/tests/broker/letters" "$url" put orders mail >put.out 2>&1 ||
    bail_out "cannot publish: $(<put.out)"
kill_and_restart
is "$(take mail | jq -r '.body | fromjson.order' | paste -sd ' ')" '0 1 2' \
    'a queue that was declared once more keeps its messages over a restart'

no_password_shown
done_testing
