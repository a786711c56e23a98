#!/bin/bash
#
# Real Celery, rascal and Symfony workers fail, lilyq replays, and they finish every task.
# `make check-frameworks` installs them.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

cp "$root/tests/frameworks/celery_tasks.py" . # where `python3 -m` finds it
export NODE_PATH=$build/frameworks/node_modules

dlq() {
    run "$lilyq" dlq "$1" --url "$url" "${management[@]}" --dlq failed "${@:2}"
}

# holds QUEUE COUNT
holds() {
    [[ $("$lilyq" dlq show -q --url "$url" --dlq "$1" -o json | jq .ready) == "$2" ]]
}

finished() {
    (($(grep -c 'done$' attempts) >= $1))
}

await() {
    local -r deadline=$((SECONDS + patience))
    until "$@"; do
        if ((SECONDS >= deadline)) || ! kill -0 "$worker"; then
            bail_out "waited in vain for '$*': $(tail -n 20 worker.log)"
        fi
        pause 0.2
    done
}

# start_worker COMMAND...: in a new vhost
start_worker() {
    rm -f repaired attempts
    new_vhost
    declare_exchange failed '{"type":"topic","durable":true}'
    declare_queue failed '{"durable":true}'
    api POST "bindings/$vhost/e/failed/q/failed" '{"routing_key":"#"}'
    export WORKER_URL=${url/@/:$(encoded "$BROKER_PASSWORD")@}
    "$@" >worker.log 2>&1 &
    worker=$!
    at_exit "kill $worker 2>/dev/null"
}

# check_failures FRAMEWORK REASON
check_failures() {
    await holds failed 10
    dlq show -o json
    is "$(jq -r '.letters[] | .origin as $o | "\($o.source) \($o.queue) \(.reason)"' <<<"$out" |
        sort -u)" "$1 billing $2"$'\n'"$1 mail $2" "$1: the origins and the reason are known"
}

# check_replay FRAMEWORK
check_replay() {
    : >attempts
    touch repaired
    dlq replay --from-queue mail --expect 5
    exits 0 "$1: the tasks of one queue are replayed"
    await finished 5
    dlq replay --expect 5
    exits 0 "$1: and then the rest"
    await finished 10
    kill "$worker"
    wait "$worker" 2>/dev/null
    is "$(sort attempts)" \
        "$(printf '%s\n' task.{billing,mail}\ {0..4}\ {'0 failed','1 failed','2 done'})" \
        "$1: each finishes once, with its routing key and all its retries"
    ok "$1: the dead-letter queue is empty" holds failed 0
}

attempted() {
    (($(wc -l <attempts) >= $1))
}

# Symfony polls its queue, and drops a message that has been in its failure transport before.
check_symfony() {
    local -r options=(--to-queue billing --allow-no-consumer --expect 5)
    await holds failed 5
    : >attempts
    dlq replay "${options[@]}" --journal "$vhost.jsonl"
    exits 0 'symfony: messages are replayed too early'
    await attempted 10
    ok 'symfony: and do not come back' holds failed 0
    touch repaired
    dlq restore --expect 5 "$vhost.jsonl"
    exits 0 'symfony: they are restored from the copy'
    dlq replay "${options[@]}"
    await finished 5
    kill "$worker"
    wait "$worker" 2>/dev/null
    is "$(grep 'done$' attempts | sort)" "$(printf '%s done\n' {0..4})" 'symfony: each finishes once'
}

for api_url in '' "http://127.0.0.1:$BROKER_API_PORT"; do
    management=(${api_url:+--management-url "$api_url"})

    start_worker /usr/bin/python3 -m celery -A celery_tasks worker --pool solo \
        --without-gossip --without-mingle --without-heartbeat
    /usr/bin/python3 -m celery_tasks
    check_failures celery rejected
    dlq show -o json --match /0/0=3 --from-queue mail --header compression
    is "$(jq -r '.letters[].message_id' <<<"$out")" mail-3 'celery: compressed tasks are searched'
    check_replay celery

    start_worker node "$root/tests/frameworks/rascal_worker.js"
    check_failures rascal 'the database is down'
    check_replay rascal
    ok 'rascal: the other subscriber gets no duplicate' holds archive 10

    start_worker php "$root/tests/frameworks/symfony_worker.php"
    check_symfony
done

done_testing
