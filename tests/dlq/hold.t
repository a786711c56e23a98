#!/bin/bash
#
# Letters that are held and put back keep their order, whatever was done to them
# before: hold.c does it.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# hold [OPTION...] MOST [FIRST COUNT]...: of $queue, on $url
hold() {
    run "$build/tests/broker/hold" -m "http://127.0.0.1:$BROKER_API_PORT" \
        "${options[@]}" "$url" "$queue" "$@" </dev/null
    printf '%s\n' "$out" "$err" >>"$seen"
}

fill() {
    "$build/tests/broker/carry" -w 1000 "$url" fill '' "$queue" "$1" 100 \
        >fill.out 2>&1 || bail_out "cannot fill $queue: $(<fill.out)"
}

# holds MOST HELD: all in order, from the first one on, and all are there again
# as soon as it has ended
holds() {
    hold "$1"
    has "$out" "held $2, $3 of them chosen, $3 in order from 0
3000 are ready" "$4"
}

new_vhost
for type in classic quorum; do
    queue=$type options=()
    [[ $type == classic ]] || options=(-q)
    declare_queue "$queue" "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"$type\"}}"
    fill 3000

    holds 40 40 40 "$type: few are held where few are wanted"
    holds 0 3000 3000 "$type: all are held where all are wanted"
    for time in once twice; do
        hold 40
        has "$out" '40 of them chosen, 40 in order from 0' \
            "$type: few are looked at $time more"
    done
    holds 0 3000 3000 "$type: and all are in order"

    : >held.out
    mkfifo "go.$type"
    "$build/tests/broker/hold" -s "${options[@]}" "$url" "$queue" 0 \
        <"go.$type" >held.out 2>held.err &
    pid=$!
    exec 3>"go.$type"
    for ((tries = 0; tries < patience * 20; tries++)); do
        [[ $(<held.out) != *held* ]] || break
        pause 0.05
    done
    fill 1
    exec 3>&-
    ok "$type: all go back while others arrive" wait "$pid"
    hold 0
    has "$out" 'held 3001, 3001 of them chosen, 3000 in order from 0' \
        "$type: and are ahead of those"

    hold 100 0 10 20 5
    exits 0 "$type: some are acknowledged"
    hold 0
    has "$out" 'held 2986, 2986 of them chosen, 2984 in order from 10' \
        "$type: and the others are still there"
done

no_password_shown
done_testing
