#!/bin/bash
#
# Each change that a plan can go through while messages flow: `lilyq migrate` and
# `lilyq prune` bring the broker from one plan to the next, and no message is
# lost. TYPES="classic quorum" says which types of queues.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/traffic.sh
. "$here/traffic.sh"
# shellcheck source=tests/faults/parallel.sh
. "$root/tests/faults/parallel.sh"

lines=('retry_backoff_millis = 400' 'max_retry_backoff_millis = 900'
    'retry_attempts = 3')

# plans TYPE EDIT: old.ini, and new.ini as `sed` makes it
plans() {
    entry 9 "${lines[@]}" "queue_type = $1" >old.ini
    [[ -z ${also:-} ]] || queue "$also" "queue_type = $1" 'retry_attempts = 1' >>old.ini
    sed "$2" old.ini >new.ini
}

# Takes away what only the old plan had, in the steps that a dry run shows.
prune() {
    bring prune -n -o json --against old.ini new.ini
    if ((status == 3)); then
        cp "$out_file" steps.json
        bring prune --steps steps.json --against old.ini new.ini
    fi
    exits 0 'what only the former plan had goes'
}

restart() {
    end "$1"
    start "$1" new.ini 200
}

# changes NAME EDIT [STOPPED]: the consumer works all the time, unless it must be
# stopped; it has the new plan once that is there
changes() {
    local -r name="$type: $1" stopped=${3:-}
    plans "$type" "$2"
    begin old.ini
    start publish old.ini 200
    start consume old.ini
    sleep 1
    [[ -z $stopped ]] || end consume
    bring migrate new.ini
    exits 0 "$name: the new plan is there"
    if [[ -z $stopped ]]; then restart consume; else start consume new.ini; fi
    restart publish
    prune
    sleep 1
    end publish
    end consume
    bring diff new.ini
    exits 0 'the broker is as planned'
    all_there "$name"
}

for type in ${TYPES:-classic quorum}; do
    start_case changes 'another backoff' 's/^retry_backoff.*/retry_backoff_millis = 300/'
    start_case changes 'another cap' 's/^max_retry.*/max_retry_backoff_millis = 700/'
    start_case changes 'more attempts' 's/^retry_attempts.*/retry_attempts = 5/'
    start_case changes 'jitter' '$a retry_jitter_ratio = 0.1'
    also=mail start_case changes 'an entry less' '/^.queue:mail/,$d'
    start_case changes 'other bounds of buckets' 's/^\(retention.retry.*= \)9/\18/'
    start_case changes 'other bounds' 's/^\(retention.*= \)9/\18/' stopped
    start_case changes 'another dead-letter exchange' '$a dead_letter_exchange = graveyard' stopped
    start_case changes 'another exchange' 's/^exchange_name.*/exchange_name = shop/' stopped
    case $type in
    classic) start_case changes 'quorum queues' 's/classic/quorum/' stopped ;;
    quorum) start_case changes 'classic queues' 's/quorum/classic/' stopped ;;
    esac
done
finish_cases

no_password_shown
done_testing
