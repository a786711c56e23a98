#!/bin/bash
#
# Runs that replace queues under load and are killed (SIGKILL) at random points,
# and brokers that are: another run finishes each, and no message is lost.
# KILL_ROUNDS=50 BROKER_KILL_ROUNDS=15 kills so many for each type of queue,
# which takes an hour.

BROKER_PORT=none # lib.sh starts no broker: each case does
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/traffic.sh
. "$here/traffic.sh"
# shellcheck source=tests/faults/leaderless.sh
. "$root/tests/faults/leaderless.sh"
# shellcheck source=tests/faults/parallel.sh
. "$root/tests/faults/parallel.sh"

window=256 # messages that one death may leave in two queues

# Starts a run to plan $1, and waits until any moment of it.
start_run() {
    local -r millis=$(((RANDOM * 32768 + RANDOM) % whole))
    "$lilyq" migrate -q --url "$url" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" "$1" 2>killed.err &
    pid=$!
    sleep "$((millis / 1000)).$(printf %03d $((millis % 1000)))"
}

kill_run() {
    kill -9 "$pid" 2>/dev/null
    wait "$pid" 2>/dev/null
}

kill_broker() {
    node_end "$BROKER_DIR/server"
    wait "$pid"
    cat killed.err >>"$seen"
    node_boot "$BROKER_DIR"
    node_await "$BROKER_DIR" || bail_out 'the broker did not start again'
}

# deaths WHAT COUNT: so many of the runs or of their brokers, one after the other
deaths() {
    local i finished=0
    begin 0.ini
    start publish 0.ini 100
    for ((i = 1; i <= $2; i++)); do
        start_run $((i % 2)).ini
        "kill_$1"
        bring migrate $((i % 2)).ini
        # The broker may have died while it deleted a queue: forgotten.t has that state.
        while [[ $1 == broker && $err =~ queue\ \'([^\']+)\'\ has\ no\ leader,\ so ]] &&
            delete_lost_queue "${BASH_REMATCH[1]}"; do
            bring migrate $((i % 2)).ini
        done
        if ((status == 0)); then
            ((++finished))
        else
            diag "$1 $i: $err"
        fi
    done
    is "$finished" "$2" "$type, $1: another run finishes each of $2 that were killed"
    end publish
    bring diff $((($2) % 2)).ini
    exits 0 'the broker is as planned'
    is "$(api GET "definitions/$vhost" | jq 'del(.policies)' | grep -c 'lilyq-migrate')" 0 \
        'and no temporary queue is left'
    told=$((told + window * $2))
    all_there "$type, $1"
}

# rounds WHAT COUNT: no more than ten at a time, as messages pile up
rounds() {
    local left
    for ((left = $2; left > 0; left -= 10)); do
        deaths "$1" $((left < 10 ? left : 10))
    done
}

# Kills runs and brokers with queues of $type, on a broker that no other case uses.
kills() {
    at_exit "node_stop '$tap_scratch/node'"
    node_start "$tap_scratch/node" || bail_out 'the broker did not start'
    entry 9 'retry_attempts = 1' 'retry_backoff_millis = 200' "queue_type = $type" >0.ini
    entry 8 'retry_attempts = 1' 'retry_backoff_millis = 200' "queue_type = $type" >1.ini
    begin 0.ini
    start=${EPOCHREALTIME/./}
    bring migrate 1.ini
    exits 0 "$type: a run replaces all queues"
    whole=$(((${EPOCHREALTIME/./} - start) / 1000))
    rounds run "${KILL_ROUNDS:-5}"
    rounds broker "${BROKER_KILL_ROUNDS:-2}"
    no_password_shown
}

for type in ${TYPES:-classic quorum}; do
    start_case kills
done
finish_cases

done_testing
