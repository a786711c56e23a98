# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the scripts and lib.sh
#
# For scripts that act on dead letters, after lib.sh. The entry is "orders" with
# two retries; $type is the type of its queues.
#
#   begin TYPE            a virtual host with the entry, declared without policies
#   framework VERB ...    runs framework.py
#   fill COUNT [FIRST]    hands letters over to the dead-letter queue
#   numbers QUEUE         prints those of its letters, with blanks
#   dlq VERB ARGUMENT...  runs `lilyq dlq VERB`, through the management API with
#                         -m first
#   consume HOW SECONDS   starts a consumer, and waits until it is there
#   consumed              waits for its end; prints what it did, ordered

management=http://127.0.0.1:$BROKER_API_PORT

/usr/bin/python3 -c 'import pika' 2>/dev/null || skip_all 'python3-pika is missing'

begin() {
    type=$1
    new_vhost
    queue orders "queue_type = $type" 'retry_attempts = 2' \
        'retry_backoff_millis = 200' >lilyq.ini
    # RabbitMQ 4.0 counts looks, and 3.10 does with a limit only
    ! at_least 4.0 || api PUT "policies/$vhost/endless" \
        '{"pattern":"dlq","apply-to":"queues","definition":{"delivery-limit":-1}}'
    apply -q --no-policies
    exits 0 "$type: all is declared"
    print_plan >plan.json
}

framework() {
    /usr/bin/python3 "$here/framework.py" \
        "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" "$@"
}

fill() {
    framework fill plan.json orders "$@" || bail_out 'no letters'
}

numbers() {
    framework ids "$1"
}

dlq() {
    local -r verb=$1
    local api=()
    shift
    [[ $1 != -m ]] || { api=(--management-url "$management") && shift; }
    run "$lilyq" dlq "$verb" --url "$url" "${api[@]}" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

consume() {
    [[ -z ${consumer:-} ]] || wait "$consumer" # or both would get messages
    : >consumer.out
    framework work plan.json orders "$@" >consumer.out 2>consumer.err &
    consumer=$!
    at_exit "kill $consumer 2>/dev/null"
    wait_until 'the consumer starts' consumer_said_or_ended consuming
    grep -q consuming consumer.out || bail_out "the consumer did not start: $(<consumer.err)"
}

consumer_said_or_ended() {
    grep -qsx "$1" consumer.out || has_ended "$consumer"
}

consumed() {
    # no child of the subshell that this may run in
    wait_until 'the consumer is done' consumer_said_or_ended over
    grep -vx -e consuming -e over consumer.out | sort -k 2n -k 3n
}
