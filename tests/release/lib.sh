# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# For the scripts that write and read the stored files of a release.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/release/list.sh
. "$root/tests/release/list.sh"

# A command for --hold-publishers that holds nobody, and notes its start and end in $tmp/holds.
printf -v hold 'echo held | tee -a %q; cat >/dev/null; echo released >>%q' "$tmp/holds"{,}

# The options with which plan exits with 0 whatever lint finds; before 2.0, it needs none.
ungated=(--fail-on never)
"$lilyq" plan "${ungated[@]}" --help &>/dev/null || ungated=()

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

# The same, and removes what whole.json has beyond that vhost, now and at the end.
release_broker() {
    local -r remove='api DELETE vhosts/release-mail; api DELETE users/release-app'
    [[ -n ${APP_PASSWORD:-} ]] || at_exit "{ $remove; } 2>/dev/null"
    eval "$remove" 2>/dev/null
    export APP_PASSWORD=$user_password
    release_vhost
}

# Runs lilyq, and ends the script unless it succeeds.
must() {
    run "$lilyq" "$@"
    ((status == 0)) || bail_out "lilyq $* exited with $status: $err"
}

# accept_bounds FILE...: the upgrade step for classic entries that have retries and bounds.
accept_bounds() {
    sed -i 's/^\[queue:[^]]*\]$/& ; lilyq:ignore LQ001 as before the upgrade/' "$@"
}

# refill [EXPORT]: empties the queues of "orders", then restores the export.
refill() {
    api DELETE "queues/$vhost/orders/contents"
    api DELETE "queues/$vhost/orders.dlq.v2/contents"
    [[ ! -s ${1:-} ]] || must dlq restore --expect "$(wc -l <"$1")" \
        --journal "$(mktemp -d -p "$tap_scratch")/refill.jsonl" "$1"
}

# Succeeds if the JSON file $2 has every value of $1 in the same place. Python
# compares, because jq rounds large integers.
has_all_of() {
    ! at_least 3.13 || set -- "$@" --sort-headers
    /usr/bin/python3 "$releases/contains.py" "$@"
}

# The last digits of the event ids in a queue.
events() {
    api POST "queues/$vhost/$1/get" \
        '{"count":99,"ackmode":"ack_requeue_true","encoding":"base64"}' |
        jq -r 'map(.properties.headers["x-lily-event-id"][-1:]) | join(" ")'
}

# check_saved_steps VERB STEPS ARGUMENT...: a later version may take other steps than
# the saved ones, but must then name the difference.
check_saved_steps() {
    local steps
    run "$lilyq" "$1" -n -o json "${@:3}"
    steps=$(jq -S .steps <<<"$out")
    run "$lilyq" "$1" -n --steps "$2" "${@:3}"
    if [[ $steps == "$(jq -S .steps "$2")" ]]; then
        exits 3 "$1 accepts its saved steps"
    else
        like "$status $err" '^3 |^4 .*step [0-9]+ ' \
            "$1 accepts its saved steps, or names the one that differs"
    fi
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

# start_billing RELEASE: the broker has that release's whole.json, and six messages in "billing".
start_billing() {
    release_broker
    must apply --whole-file "$releases/$1/whole.json"
    fill billing "$1"
}

# consume QUEUE...: attaches consumers that keep every message there, on one connection. Sets
# $consumer to their process; the file $tmp/consuming has the connection's name.
consume() {
    rm -f "$tmp/consuming"
    /usr/bin/python3 "$releases/consume.py" "${LILYQ_URL/@/:$BROKER_PASSWORD@}" "$@" \
        >"$tmp/consuming" &
    consumer=$!
    at_exit "kill $consumer 2>/dev/null"
    wait_until 'the consumer has attached' test -s "$tmp/consuming"
}

# The type of the queue "billing".
billing_type() {
    api GET "definitions/$vhost" |
        jq -r '.queues[] | select(.name == "billing").arguments["x-queue-type"]'
}

# store_state CASE: stores the broker's topology and messages.
store_state() {
    local queue
    api GET "definitions/$vhost" | jq -S '{exchanges, queues, bindings, policies}' >"$1/killed.json"
    for queue in $(jq -r '.queues[].name' "$1/killed.json"); do
        [[ -z $(events "$queue") ]] ||
            must dlq export --dlq "$queue" --audit "$tmp/audit.jsonl" --output-file "$1/$queue.jsonl"
    done
}

# restore_state CASE: gives the broker what store_state has stored.
restore_state() {
    local file queue
    release_vhost
    api POST "definitions/$vhost" "@$1/killed.json"
    for file in "$1"/*.jsonl; do
        [[ -f $file ]] || continue # every queue was empty
        queue=${file##*/}
        must dlq restore --expect "$(wc -l <"$file")" --dlq "${queue%.jsonl}" \
            --journal "$(mktemp -u -p "$tmp")" "$file"
    done
}

# Whether the locks of a killed run are gone.
is_unlocked() {
    [[ $(api GET "queues/$vhost") != *lilyq.lock* ]]
}

# fill QUEUE RELEASE: adds that release's six messages to a queue.
fill() {
    must dlq restore --expect 6 --dlq "$1" --journal "$(mktemp -u -p "$tmp")" \
        --audit "$tmp/audit.jsonl" "$releases/$2/export.jsonl"
}

# The name and type of each queue, as in "archive:classic billing:quorum".
queue_types() {
    api GET "definitions/$vhost" |
        jq -r '[.queues[] | "\(.name):\(.arguments["x-queue-type"])"] | sort | join(" ")'
}

# are_switched [TYPE]: whether the queues of whole.json's first vhost all have that type, by
# default quorum.
are_switched() {
    local -r type=${1:-quorum}
    [[ $(queue_types) == *archive:$type*billing.dead:$type*billing:$type* ]]
}
