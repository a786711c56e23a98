#!/bin/bash
#
# Changes to quorum entries that a release began or reviewed (see record-quorum) are finished
# with every message, and end with lilyq's policies, also if that release set none.

. "${BASH_SOURCE[0]%/*}/lib.sh"

# ends_well LAST: the queues have events 1 to 4, and then what the pattern LAST matches.
ends_well() {
    local queue
    run "$lilyq" diff --owns-vhost "$case/new.ini"
    exits 0 'the broker is as the file says'
    is "$(queue_types | sed 's/lilyq\.[^ ]* //g')" \
        'orders.dlq.v2:quorum orders.retry.v2.1000ms:quorum orders:quorum' \
        'with three quorum queues and no other'
    has "$(policy_names)" "$policy" "and with lilyq's policy"
    for queue in orders orders.dlq.v2; do
        # From 4.0 on, a quorum queue delivers event 2 first, for its priority.
        like "$(events "$queue")" "^(1 2|2 1) 3 4 $1\$" "$queue has all events in order"
    done
}

policy_names() {
    api GET "policies/$vhost" | jq -r '.[].name'
}

check_steps() {
    local options=()
    [[ $verb != prune ]] || options=(--expect 1)
    run "$lilyq" "$verb" "${options[@]}" --steps "$case/steps.json" "$case/new.ini"
    exits 0 "$case: the saved steps are taken"
    if [[ $name == 1.* ]]; then
        is "$(policy_names)" '' 'without a policy that the review did not show'
        run "$lilyq" diff "$case/new.ini"
        like "$status $out" "^3 .*policy '$policy'" 'diff then reports the missing policy'
        run "$lilyq" apply "$case/new.ini"
        exits 0 'which apply sets'
    fi
    ends_well '5 5'
}

check_killed() {
    run "$lilyq" "$verb" --yes "$case/new.ini"
    exits 0 "$case: the killed run is finished"
    ends_well '5( 5)?' # identical copies of one event may return once, as after any kill
}

for stored in "$releases"/*/quorum; do
    name=${stored%/*} name=${name##*/}
    policy='lilyq-at-least-once:orders'
    [[ $name != 2.0.0 ]] || policy='lilyq-at-least-once' # its shared policy may stay
    diag "the files in ${stored#"$releases"/}"
    cd "$(mktemp -d -p "$tmp")" && cp -r "$stored"/* . || exit
    for case in */; do
        case=${case%/} verb=${case%%-*}
        restore_state "$case"
        if [[ -f $case/steps.json ]]; then check_steps; else check_killed; fi
    done
done

done_testing
