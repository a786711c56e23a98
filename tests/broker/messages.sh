# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh and dead.sh set them
#
# For scripts about lib/messages/transfer, after lib.sh and dead.sh:
#
#   messages VERB QUEUE...        runs messages.py
#   hold_one QUEUE                keeps a message unacknowledged until the end
#   transfer VERB QUEUE...        runs transfer.c
#   new_queue NAME TYPE [MEMBERS] declares a queue, with these JSON arguments

messages() {
    /usr/bin/python3 "$here/messages.py" \
        "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" "$@"
}

hold_one() {
    local holding
    exec {holding}< <(exec /usr/bin/python3 "$here/messages.py" \
        "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" hold "$1" 2>hold.err)
    at_exit "kill $! 2>/dev/null"
    read -r -u "$holding" || bail_out "no message is held: $(<hold.err)"
}

transfer() {
    run "$build/tests/broker/transfer" "$url" "$management" "$@"
}

new_queue() {
    declare_queue "$1" \
        "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"$2\"${3:+,$3}}}"
}
