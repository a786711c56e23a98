#!/bin/bash
#
# What breaks within a replay ends it or makes it wait, and another run finishes
# it: each letter is then in the main queue.

unset BROKER_PORT # a broker of its own, which runs out of memory
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"

# replay ARGUMENT...: of 20 letters, in a second
replay() {
    dlq replay -m --rate 20/s --window 4 --allow-no-consumer "$@" orders
}

refill() {
    rm -f lilyq-*
    api DELETE "queues/$vhost/orders/contents"
    fill 20
}

journal_has() {
    grep -qs "$1" lilyq-replay-*
}

# breaks COMMAND...: runs it within a replay, which it ends
breaks() {
    refill
    { wait_until 'a few messages are replayed' journal_has 'confirmed.*"last":3' && "$@"; } &
    # so slowly that it outlasts the command on a busy machine
    dlq replay -m --rate 1/s --window 4 --allow-no-consumer --expect 20 orders
    wait $!
}

# starves COMMAND...: runs it while a replay waits for a broker without memory
starves() {
    refill
    node_ctl set_vm_memory_high_watermark 0.000001 >/dev/null
    {
        wait_until 'the replay begins' journal_has intended
        "$@" >/dev/null
        node_ctl set_vm_memory_high_watermark 0.9 >/dev/null
    } &
    replay --expect 20
    wait $!
}

# Keeps the letters away for a while, as a broker does that has not yet put back
# what somebody held who died.
keep_away() {
    local option=-s
    [[ $type == classic ]] || option=-qs
    "$build/tests/broker/hold" $option -m "$management" "$url" orders.dlq.v2 0 \
        < <(sleep 2) >held.out 2>&1 &
    wait_until 'the messages are held' grep -qs held held.out
}

# goes_on WHAT: another run finishes it
goes_on() {
    local -r journal=$(echo lilyq-replay-*)
    local tally
    cp "$journal" before
    apply -q --no-policies
    [[ $1 != *channel ]] || keep_away
    replay --resume "$journal"
    exits 0 "$type: $1: another run finishes it"
    tally=$(framework tally 20 orders orders.dlq.v2 before)
    like "$tally" '^lost 0 doubled [0-4] unnamed 0 left 0$' \
        "with each letter once, but for those in doubt ($tally)"
}

# A disk that is full is a limit on the size of files, in KiB.
fills_the_disk() {
    refill
    (
        trap '' XFSZ
        ulimit -f 8
        replay --expect 20 --no-copy
        printf '%s\n' "$err"
        exit "$status"
    ) >words
}

for kind in classic quorum; do
    begin $kind

    breaks api DELETE "exchanges/$vhost/orders"
    exits 5 "$type: a closed channel ends it"
    has "$err" "the broker closed the channel (NOT_FOUND - no exchange 'orders'" 'and it says why'
    goes_on 'a closed channel'

    starves node_ctl close_all_connections --vhost "$vhost" enough
    exits 5 "$type: a lost connection ends it"
    has "$err" 'then stopped: the connection was lost' 'and it says so'
    goes_on 'a lost connection'

    starves true
    exits 0 "$type: an alarm makes it wait"
    has "$err" 'the broker accepts no messages: low on memory; waiting' 'and it says so'
    is "$(framework tally 20 orders orders.dlq.v2)" 'lost 0 doubled 0 unnamed 0 left 0' \
        'and all letters arrive once'

    starves replay --expect 20
    exits 0 "$type: two at once do not disturb each other"
    has "$(tail -n 9 "$seen")" "somebody else is working on queue 'orders.dlq.v2'" \
        'as the second is told of the first'
    is "$(framework tally 20 orders orders.dlq.v2)" 'lost 0 doubled 0 unnamed 0 left 0' \
        'and all letters arrive once'

    fills_the_disk
    is "$?" 5 "$type: a full disk ends it"
    has "$(<words)" 'then stopped: the journal or the audit cannot be written' 'and it says so'
    goes_on 'a full disk'

    breaks api DELETE "queues/$vhost/orders.dlq.v2"
    exits 5 "$type: a dead-letter queue that is deleted ends it"
    has "$err" "the broker took back the messages of queue 'orders.dlq.v2': the queue was deleted" \
        'and it says so'

    # A broker refuses the name of another user, and closes the channel.
    apply -q --no-policies
    rm -f lilyq-*
    api DELETE "queues/$vhost/orders/contents"
    new_user "jane-$kind" .\* .\* .\*
    /usr/bin/python3 "$here/framework.py" "${user_url/@/:$user_password@}" \
        odd plan.json orders '{}' "{\"user_id\": \"$user\"}"
    is "$(framework show orders.dlq.v2 | jq -r .user_id)" "$user" "$type: a letter has a user's name"
    replay --expect 1
    exits 0 'which ends no replay'
    is "$(framework show orders | jq -r .user_id)" null 'as it goes without'

    queue orders "queue_type = $kind" 'retry_attempts = 0' >lilyq.ini
    "$lilyq" plan -q --fail-on never >plan.json
    refill
    consume badly 1
    replay --expect 20 --max-bounces 2
    exits 5 "$type: a consumer that still fails ends it"
    has "$err" 'came back, so the consumer still fails' 'and it says so'
    failed=$(consumed | wc -l)
    ok "before it got more than two and a window ($failed)" test "$failed" -le 6
done

no_password_shown
done_testing
