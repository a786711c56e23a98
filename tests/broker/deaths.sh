# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh and dead.sh set them
#
# Runs on dead letters that are killed (SIGKILL) at random points, after dead.sh.
# Whatever dies, another run finishes the work. Then each letter is in one place:
# the main queue, the dead-letter queue or the journal of a discard. No more than a
# window of them, for each death, is in that place twice, and the journal names
# these as intended or doubtful when the run dies.
#
#   rounds COUNT          kills so many runs of each verb, and some of those that
#                         finish them
#   broker_rounds COUNT   kills so many brokers, under each verb in turn

window=16
deaths=0   # within a run
lost=0     # letters that are nowhere
left=0     # letters that are where they were, too
doubled=0  # most of a death
unnamed=0  # doubled without a word of the journal
finished=0 # runs, by others

# journal_says WORD: waits until the journal of $verb does, or the run is over
journal_says() {
    local -r deadline=$((SECONDS + patience))
    while kill -0 "$pid" 2>/dev/null; do
        ((SECONDS < deadline)) || bail_out "the journal never said '$1'"
        ! grep -qs "$1" "lilyq-$verb"-*.jsonl || return 0
        pause 0.002
    done
}

# Sets `arguments` to go on with what was begun, or to begin anew if nothing was.
arrange() {
    local -r journal=$(echo "lilyq-$verb"-*.jsonl)
    case $verb in
    replay) arguments=(--spend-delivery --rate max --allow-no-consumer orders) ;;
    discard) arguments=(--spend-delivery orders) ;;
    restore) arguments=(gone.jsonl) ;;
    esac
    if grep -qs intended "$journal"; then
        arguments+=(--resume "$journal")
    else
        rm -f "$journal"
        arguments+=(--expect "$count")
    fi
}

start() {
    local arguments
    arrange
    "$lilyq" dlq "$verb" --url "$url" --window $window -q "${arguments[@]}" \
        2>killed.err &
    pid=$!
}

# Keeps what the journal says at the death of its run.
keep_journal() {
    local -r journal=$(echo "lilyq-$verb"-*.jsonl)
    local -r copy=death.${#journals[@]}
    [[ ! -e $journal ]] || { cp "$journal" "$copy" && journals+=("$copy"); }
}

# Kills the run after a moment: at the beginning, at the first letters, or later.
kill_run() {
    case $((RANDOM % 4)) in
    0) sleep "0.0$((RANDOM % 10))" ;;
    1) journal_says intended ;;
    *) journal_says confirmed && sleep "0.0$((RANDOM % 6))" ;;
    esac
    kill -9 "$pid" 2>/dev/null
    wait "$pid" 2>/dev/null
    (($? == 137)) || return 0 # it was faster
    ((++deaths))
    keep_journal
}

finish() {
    local -r deadline=$((SECONDS + patience))
    local arguments
    arrange
    run "$lilyq" dlq "$verb" --url "$url" "${arguments[@]}"
    # the broker may not have put back yet what the dead one held
    if [[ $status == 4 && ${arguments[*]} != *--resume* ]]; then
        pause 1
        run "$lilyq" dlq "$verb" --url "$url" "${arguments[@]}"
    fi
    # the advice for a quorum queue that does not show all its messages yet
    while [[ $err == *'recovering: repeat the command'* ]] && ((SECONDS < deadline)); do
        printf '%s\n' "$out" "$err" >>"$seen"
        pause 1
        run "$lilyq" dlq "$verb" --url "$url" "${arguments[@]}"
    done
    printf '%s\n' "$out" "$err" >>"$seen"
    ((status == 0)) && ((++finished)) && return
    diag "$verb: another run ended with $status: $err"
}

# Counts where the letters are.
take_stock() {
    local places=(orders orders.dlq.v2) tally twice secret still tries
    [[ $verb != restore ]] || places=(orders.dlq.v2 orders)
    [[ $verb != discard ]] || {
        mv "lilyq-$verb"-*.jsonl gone.jsonl
        places=(gone.jsonl orders.dlq.v2)
    }
    # a quorum queue does not show all it has until it has recovered
    for ((tries = 0; tries < 30; tries++)); do
        read -r _ tally _ twice _ secret _ still < <(
            framework tally "$count" "${places[@]}" "${journals[@]}") ||
            bail_out 'the letters cannot be counted'
        ((tally > 0)) || break
        pause 0.5
    done
    ((tally + secret + still == 0)) ||
        diag "$verb: lost $tally, doubled $twice, $secret without a word, left $still"
    ((lost += tally, unnamed += secret, left += still))
    ((twice = ${#journals[@]} ? (twice + ${#journals[@]} - 1) / ${#journals[@]} : twice))
    ((twice <= doubled)) || doubled=$twice
}

# dies VERB COUNT: a run on the letters 1 to COUNT, killed and finished by another
dies() {
    local -r verb=$1 count=$2
    local journals=()
    rm -f lilyq-*.jsonl
    start
    kill_run
    ((RANDOM % 4)) || { start && kill_run; }
    finish
    take_stock
}

# sound WHAT RUNS: what became of all since the last call
sound() {
    is "$finished" "$2" "$type: $1: what died is finished ($deaths deaths in $2 runs)"
    is "$lost" 0 'with no letter lost'
    is "$left" 0 'and none where it was, too'
    ok "no more than a window is doubled ($doubled)" test "$doubled" -le $window
    is "$unnamed" 0 'and the journal names each'
    deaths=0 lost=0 left=0 doubled=0 unnamed=0 finished=0
}

# refill: letters 1 to 200 are dead, and there are no others
refill() {
    api DELETE "queues/$vhost/orders/contents"
    api DELETE "queues/$vhost/orders.dlq.v2/contents"
    fill 200
}

# rounds COUNT: so many deaths of each verb
rounds() {
    local i
    for ((i = 0; i < $1; i++)); do
        refill
        dies discard 200
        dies restore 200
        refill
        dies replay 200
    done
    sound 'discard, restore and replay' $((3 * $1))
}

# broker_dies VERB COUNT: the broker dies within a run, which then ends by itself
broker_dies() {
    local -r verb=$1 count=$2
    local journals=()
    rm -f lilyq-*.jsonl
    start
    journal_says confirmed && sleep "0.0$((RANDOM % 4))"
    node_end "$BROKER_DIR/server"
    wait "$pid" || ((++deaths))
    cat killed.err >>"$seen"
    keep_journal
    node_boot "$BROKER_DIR"
    node_await "$BROKER_DIR" || bail_out 'the broker did not start again'
    finish
    take_stock
}

# broker_rounds COUNT: so many deaths of the broker
broker_rounds() {
    local -r verbs=(discard restore replay)
    local i
    sleep 2 # or a quorum queue may be forgotten that was just declared
    for ((i = 0; i < $1; i++)); do
        [[ ${verbs[i % 3]} == restore ]] || refill
        broker_dies "${verbs[i % 3]}" 200
    done
    sound 'the broker died' "$1"
}
