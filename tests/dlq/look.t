#!/bin/bash
#
# Looking at dead letters changes none: not their order, nor a byte, nor how
# near they are to being deleted. A second virtual host, whose letters nobody
# looks at, shows what they must be like afterwards.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

count=4000
management=http://127.0.0.1:$BROKER_API_PORT
{
    queue classic
    queue quorum 'queue_type = quorum'
} | sed 's/^\(retention.dead_letter_max_.*\) = .*/\1 = 100000000/' >lilyq.ini

# Prepares a virtual host, with letters in both queues.
furnish() {
    new_vhost
    apply -q --no-policies
    free_to_look
    for queue in classic quorum; do
        letters 0 "$count" | put "$queue"
    done
}

# dlq ARGUMENT...: one of its commands
dlq() {
    run "$lilyq" dlq "$1" --url "$url" --management-url "$management" "${@:2}"
    cat "$err_file" >>"$seen"
}

# interrupt SIGNAL SECONDS: looks at $queue, each time in another way, and sends a
# signal after that time
looks=0
interrupt() {
    local -r ways=("export $queue" "show --limit 0 $queue" "list --scan $count"
        "replay --dry-run --allow-no-consumer --rate max $queue")
    # shellcheck disable=SC2086 # several words
    "$lilyq" dlq ${ways[looks++ % 4]} --url "$url" --management-url "$management" \
        >interrupted.out 2>interrupted.err &
    local -r pid=$!
    sleep "$2"
    kill "-$1" "$pid" 2>/dev/null
    code=0
    wait "$pid" 2>/dev/null || code=$?
    cat interrupted.err >>"$seen"
}

# What a queue holds. Quorum queues count looks in a header where nothing comes of
# that, and RabbitMQ 3.10 puts headers in order when it adds one.
contents() {
    local header=x-acquired-count
    at_least 4.3 || header=x-delivery-count
    take "$1.dlq.v2" "$count" | if [[ $1 == classic ]]; then
        cat
    else
        jq -c --arg header "$header" '.properties.headers |=
            (map(select(.name != $header)) | sort_by(.name))'
    fi
}

furnish
for queue in classic quorum; do
    contents "$queue" >"$queue.want"
    is "$(wc -l <"$queue.want")" "$count" "$queue: all letters are there"
done

furnish
for queue in classic quorum; do
    dlq show "$queue"
    exits 0 "$queue: letters are shown"
    dlq show "$queue" --limit 500 --code OUT_OF_STOCK
    exits 0 "$queue: or some of them"
    dlq list --scan 500
    exits 0 "$queue: or counted by their reasons"
    dlq export "$queue"
    is "$(wc -l <"$out_file")" "$count" "$queue: they are exported"
    dlq export "$queue" --limit 7
    is "$(wc -l <"$out_file")" 7 "$queue: or some of them"
    dlq export "$queue" --output-file /nowhere/at/all
    exits 1 "$queue: or not, where they cannot be written"
    dlq replay "$queue" --expect "$count"
    exits 4 "$queue: a replay without a consumer is refused"
    has "$err" "4000 messages at once may overload the consumers" 'so is one without a pace'
    dlq replay "$queue" --expect 7 --rate max --allow-no-consumer
    exits 4 "$queue: so is one of another number"
    dlq replay "$queue" --dry-run --allow-no-consumer --limit 50
    exits 3 "$queue: and a dry run replays none"
    stopped=0
    for signal in INT TERM; do
        for time in 0.03 0.06 0.09 0.12 0.15 0.2 0.3; do
            interrupt "$signal" "$time"
            ((code != 1)) || ((++stopped))
        done
    done
    ok "$queue: an interrupt stops a look" test "$stopped" -gt 0
    diag "$stopped of 14 looks were stopped while letters were held, or before"
    contents "$queue" >"$queue.got"
    ok "$queue: after all that, each letter is as it was, where it was" \
        cmp "$queue.want" "$queue.got"

    letters 0 "$count" | put "$queue"
    for time in 0.05 0.1 0.15 0.2 0.3; do
        interrupt KILL "$time"
    done
    is "$(contents "$queue" | jq -r .body | sort -u | wc -l)" "$count" \
        "$queue: none is lost when the one who looks is killed"
done

if ! at_least 4.3; then
    letters 0 3 | put quorum
    sed '/^queue_type/d' lilyq.ini >former.ini
    run "$lilyq" dlq show --url "$url" quorum former.ini
    exits 4 'a quorum queue is known for one, though the plan has another type'
    has "$err" 'a quorum queue counts each read' 'and its price is named'
fi

no_password_shown
done_testing
