#!/bin/bash
#
# sync finishes or takes back the switches of applications that releases left (see record-live).

. "${BASH_SOURCE[0]%/*}/lib.sh"

# Identical copies of one event may return once after a kill, and priorities reorder.
distinct_events() {
    events "$1" | tr ' ' '\n' | sort -u | xargs
}

# ends_as FILE TYPE [EVENTS]
ends_as() {
    is "$(queue_types)" "archive:$2 billing.dead:$2 billing:$2" "only three $2 queues are left"
    run "$lilyq" diff --owns-vhost "$1"
    exits 0 "the broker is as $1 says"
    is "$(distinct_events billing), $(distinct_events billing.dead)" "${3:-1 2 3 4 5}, 1 2 3 4 5" \
        'with all events and dead letters'
}

stop_consumer() {
    { kill "$consumer" && wait "$consumer"; } 2>/dev/null
}

is_connected() {
    api GET "connections/$(encoded "$1")" &>/dev/null
}

check_trial() {
    restore_state trial
    run "$lilyq" sync --yes --live --attach-timeout 1s new.json
    exits 5 'without consumers, a trial is taken back'
    ends_as old.json classic

    restore_state trial
    consume billing archive
    run "$lilyq" sync --yes --live --attach-timeout 1s new.json
    exits 0 'with consumers it is finished, although the dead letters have none'
    has "$err" '1 of the 2 consumers' 'the stored number of consumers is read'
    stop_consumer
    ends_as new.json quorum
}

check_deleted() {
    local connection cancelled early switch
    restore_state deleted
    # Two idle connections: one of the stored client, which has met the missing queue, and one
    # in place of the stored connection. The keys get its name, and a time before any clock's.
    consume
    early=$consumer
    CLIENT=cancelled consume
    connection=$(<"$tmp/consuming") cancelled=$consumer
    api POST "definitions/$vhost" "$(jq --arg name "$connection" '{bindings: [.bindings[] |
        .routing_key |= (sub("[0-9.:]+ -> [0-9.:]+"; $name) | sub(" [0-9]{13} "; " 1 "))]}' \
        deleted/killed.json)"
    wait_until 'the API lists the connection' is_connected "$connection"
    run "$lilyq" sync --yes new.json
    like "$status $err" "^4 .*'cancelled'" 'a connection that is still to be closed needs --live'

    "$lilyq" sync -q --yes --live --attach-timeout "${patience}s" new.json >/dev/null &
    switch=$!
    at_exit "kill $switch 2>/dev/null"
    wait_until 'that connection is closed' has_ended "$cancelled"
    wait_until 'the new queues exist' are_switched
    wait_until "the stored client's connection is closed" has_ended "$early"
    CLIENT=returned consume billing billing archive
    ok 'a switch that has left a queue missing is finished' wait "$switch"
    stop_consumer
    ends_as new.json quorum
}

check_default_type() {
    restore_state default-type
    api PUT "vhosts/$vhost" '{"default_queue_type":"quorum"}'
    run "$lilyq" sync --yes --live --attach-timeout 1s --whole-file whole.json
    is "$status $(api GET "vhosts/$vhost" | jq -r .default_queue_type)" '5 classic' \
        'the former default type is put back'
    ends_as old.json classic
}

check_held() {
    local switch
    restore_state held
    run "$lilyq" sync --yes --live --attach-timeout 1s --hold-publishers "$hold" new.json
    exits 5 'without consumers, a switch that was killed in its hold is taken back'
    ends_as old.json classic

    restore_state held
    "$lilyq" sync -q --yes --live --attach-timeout "${patience}s" --hold-publishers "$hold" \
        new.json >/dev/null &
    switch=$!
    at_exit "kill $switch 2>/dev/null"
    wait_until 'the new queues exist' are_switched
    consume billing billing archive
    ok 'with consumers it is finished' wait "$switch"
    stop_consumer
    ends_as new.json quorum
}

check_polled() {
    restore_state polled
    run "$lilyq" sync --yes --live --attach-timeout 1s --hold-publishers "$hold" new.json
    exits 0 'a switch for workers that poll is finished without a trial'
    ends_as new.json quorum
}

# The properties and bodies of events 6 to 8 in a file.
late_messages() {
    grep '"late ' "$1" | jq -c '.message | {properties, body}'
}

check_aside() {
    local -r file=$(echo aside/lilyq-rescue-*)
    local switch
    restore_state aside
    "$lilyq" sync -q --yes --live --attach-timeout "${patience}s" --hold-publishers "$hold" \
        old.json >/dev/null 2>said &
    switch=$!
    at_exit "kill $switch 2>/dev/null"
    wait_until 'the former queues exist' are_switched classic
    consume billing billing archive
    wait "$switch"
    is $? 3 'a rollback that has set messages aside is finished, with drift'
    stop_consumer
    has "$(<said)" "dlq restore /var/lib/lilyq/${file##*/}" 'sync says how to restore them'
    run "$lilyq" diff old.json
    like "$status $out" "^3 .*${file##*/}" 'diff names their file, after the temporary queue has gone'

    run "$lilyq" dlq restore --expect 3 "$file"
    exits 0 'the file is restored'
    must dlq export --dlq billing --output-file restored.jsonl
    is "$(late_messages restored.jsonl)" "$(late_messages "$file")" \
        'with every property, header and body'
    ends_as old.json classic '1 2 3 4 5 6 7 8'
}

check_held_steps() {
    release_vhost
    must apply old.json
    fill billing "$name"
    fill billing.dead "$name"
    run "$lilyq" sync -n --steps held-steps.json new.json
    like "$status $err" '^[24] .*--hold-publishers' 'the saved steps of a held switch need a command'
    run "$lilyq" sync -n --steps held-steps.json --hold-publishers "$hold" new.json
    exits 3 'and are accepted with one'
}

for stored in "$releases"/*/switched; do
    name=${stored%/*} name=${name##*/}
    diag "the files in ${stored#"$releases"/}"
    cd "$(mktemp -d -p "$tmp")" && cp -r "$stored"/* . || exit
    check_trial
    check_deleted
    if [[ -d held ]]; then
        check_held
        check_held_steps
    fi
    [[ ! -d polled ]] || check_polled
    [[ ! -d aside ]] || check_aside
    if at_least 3.11; then
        check_default_type
    else
        skip 'the former default type is put back' 'this broker has none'
    fi
done

done_testing
