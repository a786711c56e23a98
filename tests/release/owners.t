#!/bin/bash
#
# With the owners' lists and saved steps of releases (see record-owners), sync removes what
# has left the files, and nothing else. It may rewrite a list.

. "${BASH_SOURCE[0]%/*}/owners.sh"

load_state() {
    empty_broker
    api POST definitions @state.json || bail_out "$case: the state is not imported"
    if [[ $case == whole-file ]]; then
        # The export of RabbitMQ 3.10 lacks the settings of a vhost.
        api PUT vhosts/release-mail '{"description":"mail","tags":"eu"}'
        vhost=release-mail allow "$BROKER_USER" '.*' '.*' '.*'
    fi
    inventory >"$tmp/before"
}

# syncs NAME CHANGES ARGUMENT...: sync succeeds, and the loaded state has only these changes.
syncs() {
    run "$lilyq" sync "${@:3}"
    exits 0 "$case: $1"
    is "$(changes_since "$tmp/before")" "$2" 'with the expected changes and no other'
}

check_retired() {
    fill archive "$name"
    run "$lilyq" diff "${options[@]}" new.json
    exits 0 "$case: the queue is no drift"
    syncs 'it stays while it has messages' '' --yes "${options[@]}" new.json
    is "$(events archive)" '1 2 3 4 5 5' 'and keeps them'
    api DELETE "queues/$vhost/archive/contents"
}

check_adopted() {
    inventory >"$tmp/before"
    jq 'del((.queues, .bindings)[] | select((.name // .destination) == "archive"))' \
        new.json >fewer.json
    syncs 'an adopted queue is removed once it leaves the file' \
        $'- bindings release events archive # {}\n- queues release archive' \
        --yes "${options[@]}" fewer.json
}

for stored in "$releases"/*/owned/*; do
    case=${stored##*/} name=${stored%/owned/*} name=${name##*/}
    diag "the files in ${stored#"$releases"/}"
    cd "$(mktemp -d -p "$tmp")" && cp "$stored"/* . || exit
    read -ra options <"$stored/options"

    load_state
    syncs 'the saved steps are taken, with their owner' "$(<changes.txt)" --steps steps.json new.*
    if [[ $case == adopt* ]]; then
        check_adopted
        continue
    fi

    load_state
    [[ $case != retired ]] || check_retired
    syncs 'the list tells what has left the file' "$(<changes.txt)" --yes "${options[@]}" new.*
    run "$lilyq" diff "${options[@]}" new.*
    exits 0 'which leaves no drift'
done

done_testing
