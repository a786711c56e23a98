# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# For the scripts that write and read the stored files of a release.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

releases=$root/tests/release

# Creates the empty vhost that journals and steps name, and points lilyq at it.
release_vhost() {
    [[ -n ${vhost:-} ]] || at_exit 'api DELETE vhosts/release'
    vhost=release
    api DELETE "vhosts/$vhost" 2>/dev/null
    make_vhost "$vhost" || bail_out "no vhost $vhost"
    allow "$BROKER_USER" '.*' '.*' '.*'
    export LILYQ_URL=amqp://$BROKER_USER@127.0.0.1:$BROKER_PORT/$vhost
    export LILYQ_MANAGEMENT_URL=http://127.0.0.1:$BROKER_API_PORT
    export LILYQ_PASSWORD=$BROKER_PASSWORD
}

# Runs lilyq, and ends the script unless it succeeds.
must() {
    run "$lilyq" "$@"
    ((status == 0)) || bail_out "lilyq $* exited with $status: $err"
}

# refill [EXPORT]: empties the queues of "orders", then restores the export.
refill() {
    api DELETE "queues/$vhost/orders/contents"
    api DELETE "queues/$vhost/orders.dlq.v2/contents"
    [[ ! -s ${1:-} ]] || must dlq restore --expect "$(wc -l <"$1")" \
        --journal "$(mktemp -d -p "$tap_scratch")/refill.jsonl" "$1"
}

# mcp METHOD PARAMS: prints the result of one request to a server whose state is in ./state.
mcp() {
    local answer
    coproc server { "$lilyq" mcp --allow-writes --state-dir state --call-timeout "$patience"; }
    local -r pid=$! requests=${server[1]}
    echo "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":$2}" >&"$requests"
    read -r answer <&"${server[0]}"
    exec {requests}>&-
    wait "$pid"
    jq .result <<<"$answer"
}

# tool NAME ARGUMENTS: prints what an MCP tool returns.
tool() {
    mcp tools/call "{\"name\":\"$1\",\"arguments\":$2}" | jq .structuredContent
}
