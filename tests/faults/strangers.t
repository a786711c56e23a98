#!/bin/bash
#
# Goes from one random plan to another on a virtual host that has much else, with
# names that look like those of the plans: `lilyq migrate` and `lilyq prune`
# leave all of that as it is, with its messages. PAIRS is how many; SEED, which a
# failure shows, makes the same ones again.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

seed=${SEED:-$RANDOM}
theirs=(orders.dlq orders.retry.v2 orders.retry.v2.200 orders.retry.v2.200ms.old
    mail.dlq.v2.copy lilyq-migrate audit pay pay.dlq.v2)
took=0 stayed=0

# pick VARIABLE CHOICE...
pick() {
    local -r choices=("${@:2}")
    printf -v "$1" %s "${choices[RANDOM % ${#choices[@]}]}"
}

random_plan() {
    local name digit exchange attempts backoff ratio more
    for name in orders mail orders.retry; do
        [[ $name == orders ]] || ((RANDOM % 3)) || continue
        pick digit 8 9
        pick exchange orders orders shop
        pick attempts 0 1 2 3
        pick backoff 200 300
        pick ratio 0 0.2
        pick more '' '' 'dead_letter_exchange = graveyard' 'queue_type = quorum' \
            'message_ttl_ms = 3600000'
        queue "$name" "retry_attempts = $attempts" "retry_backoff_millis = $backoff" \
            "retry_jitter_ratio = $ratio" "$more" |
            sed "s/^exchange_name = .*/exchange_name = $exchange/; s/^\(retention.*\) = /&$digit/"
    done
}

# Everything that is somebody else's, and two messages in each queue.
add_strangers() {
    local name
    queue pay 'retry_attempts = 2' | sed 's/^exchange_name = .*/exchange_name = pay/' >pay.ini
    apply -q pay.ini
    declare_exchange events '{"type":"topic"}'
    declare_exchange orders.retry '{"type":"fanout"}'
    for name in "${theirs[@]}"; do
        [[ $name == pay* ]] || declare_queue "$name" '{"durable":true}'
        api POST "bindings/$vhost/e/events/q/$name" '{"routing_key":"any.#"}'
    done
    api POST "bindings/$vhost/e/events/e/orders.retry" '{"routing_key":"#"}'
    api POST "bindings/$vhost/e/$1/q/audit" '{"routing_key":"audit"}'
    # this one is in the way of a new main queue
    ((RANDOM % 5)) || api POST "bindings/$vhost/e/events/q/orders" '{"routing_key":"orders.*"}'
    send events any.one 2
}

send() {
    letters 0 "$3" | "$build/tests/broker/letters" "$url" put "$1" "$2" >put.out 2>&1 ||
        bail_out "cannot publish: $(<put.out)"
}

# what FILE has and none of the others
without() {
    jq -S --slurpfile others <(cat "${@:2}") '
        with_entries(.key as $kind | .value -= ([$others[][$kind]] | add))' "$1"
}

# act VERB ARGUMENT...: takes the steps that a dry run shows
act() {
    local -r api=(--url "$url" --management-url "http://127.0.0.1:$BROKER_API_PORT")
    run "$lilyq" "$1" -n -o json "${api[@]}" "${@:2}"
    printf '%s\n' "$out" "$err" >>"$seen"
    if ((status == 3)); then
        cp "$out_file" steps.json
        run "$lilyq" "$1" --steps steps.json "${api[@]}" "${@:2}"
        printf '%s\n' "$out" "$err" >>"$seen"
        ((++took))
    elif ((status == 4)); then
        ((++stayed))
        diag "lilyq $1: ${err%%$'\n'*}"
    fi
}

# how many messages each queue has, which has none then
counts() {
    local name
    for name in "$@"; do
        take "$name" | wc -l
    done | paste -sd ' '
}

# pair NUMBER: one plan, and then the other
pair() {
    local -r name="pair $1 of seed $seed" nothing='{"bindings":[],"exchanges":[],"queues":[]}'
    local ends
    RANDOM=$((seed + $1))
    random_plan >old.ini
    random_plan >new.ini
    new_vhost
    apply -q --management-url "http://127.0.0.1:$BROKER_API_PORT" old.ini
    ((status == 0)) || bail_out "$err"
    add_strangers "$(sed -n 's/^exchange_name = //p;T;q' old.ini)"
    send "$(sed -n 's/^exchange_name = //p;T;q' old.ini)" orders 3
    definitions before.json
    planned old.json old.ini
    planned new.json new.ini
    act migrate new.ini
    ends=$status
    act prune new.ini
    like "$ends$status" '^[04][04]$' "$name: is taken, or does not begin"
    definitions after.json
    without before.json old.json >theirs.json
    is "$(without theirs.json after.json | jq -c)" "$nothing" "what others have is there"
    is "$(without after.json old.json new.json theirs.json | jq -c 'map_values(map(
        select((.source // .name) | startswith("lilyq.migrate.") | not)))')" "$nothing" \
        'and nothing else is but transfer exchanges'
    is "$(counts orders "${theirs[@]}")" "3$(printf ' 2%.0s' "${theirs[@]}")" \
        'with all messages'
}

for ((number = 1; number <= ${PAIRS:-12}; number++)); do
    pair "$number"
done
diag "$took ways were taken, and something was in the way of $stayed"
ok 'most pairs are brought from one to the other' test "$took" -gt "$stayed"

no_password_shown
done_testing
