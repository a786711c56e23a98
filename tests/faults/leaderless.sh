# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets them
#
# For scripts whose killed broker can leave a quorum queue without a leader, after lib.sh.

# Follows the advice of lilyq-diff(7) for the queue $1. Fails, and deletes nothing, if a
# member of the queue has a log.
delete_lost_queue() {
    (node_env "$BROKER_DIR" rabbitmq-queues quorum_status --formatter json \
        --vhost "$vhost" "$1") >members.json || return
    jq -e 'length > 0 and all(."Raft State" == "noproc" or (."Log Index" // ."Last Log Index") == 0)' \
        members.json >/dev/null || return
    node_ctl delete_queue --vhost "$vhost" "$1" >delete.out || return
    at_least 3.13 && return
    declare_queue "$1" '{"durable":true,"arguments":{"x-queue-type":"quorum"}}' &&
        node_ctl delete_queue --vhost "$vhost" "$1" >delete.out
}
