# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# For the scripts with a broker, instead of tests/lib/tap.sh, which it reads. They
# share the nodes that tests/run starts; one that is run by itself starts a node
# with its profile of tests/table, and one that sets cluster_size first a cluster
# of so many nodes, in $nodes/1 and so on. Each works in vhosts of its own.
#
#   new_vhost             makes an empty one; sets $vhost and $url
#   new_user NAME CONFIGURE WRITE READ
#                         makes a user with the password $user_password and
#                         these rights in $vhost; sets $user and $user_url
#   allow USER CONFIGURE WRITE READ
#                         gives a user these rights in $vhost instead
#   api METHOD PATH [JSON]
#   totals VHOST          prints its queues with their totals, as JSON
#   await_totals NAME FILTER
#                         a test: waits until the jq filter is true of the totals
#                         of $vhost, and fails after $patience
#   declare_queue NAME JSON, declare_exchange NAME JSON
#   definitions FILE      what $vhost holds, in an order that never changes
#   print_plan ARGUMENT...  runs lilyq plan, whatever lint finds
#   planned FILE CONFIG   the same, as `lilyq plan` has it
#   queue NAME [LINE...]  prints an entry of lilyq.ini
#   apply [ARGUMENT...]   runs lilyq apply --url $url
#   $accept_gap           the option with which a diff over AMQP can exit with 0
#   at_least VERSION      whether the broker, a $release, is that one or newer
#   peer MODE             starts peer.py; sets $peer_port
#   rude STEP:FAULT...    starts rude.py; sets $peer_port
#   run_relay PORT [MODE [ARGUMENT...]]
#                         starts tests/harness/relay.py; sets $peer_port
#   await_fault           waits until the last peer went wrong
#   no_password_shown     the last test: nothing that ran showed one

script_path=$(realpath -m -- "$0") # before tap.sh changes the directory
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
. "$root/tests/lib/table.sh"
here=$root/tests/broker
. "$here/node.sh"

user_password=u5er-secret
accept_gap=--fail-on=missing,different,unexpected,shadowed

node_installed || skip_all 'rabbitmq-server is not installed'
if [[ -n ${cluster_size:-} ]]; then
    nodes=$tap_scratch/nodes
    BROKER_NODES=$nodes
    at_exit "node_stop '$nodes'"
    node_cluster "$nodes" "$cluster_size" ||
        bail_out 'the cluster did not start'
elif [[ -z ${BROKER_PORT:-} ]]; then
    table_profile "$(table_needs "$root/tests/table" "$script_path")"
    node_profile "${profile:-plain}" || bail_out 'tests/table is wrong'
    at_exit "node_stop '$tap_scratch/node'"
    node_start "$tap_scratch/node" || bail_out 'the broker did not start'
fi

# A GET is repeated after a server error, as api() of tests/harness/broker.py explains.
api() {
    local -a again=()
    [[ $1 != GET ]] || again=(--retry 10 --retry-delay 1 --retry-max-time 30)
    curl -sSf -m "$patience" "${again[@]}" -u "$BROKER_USER:$BROKER_PASSWORD" -X "$1" \
        -H 'content-type: application/json' ${3+-d "$3"} \
        "http://127.0.0.1:$BROKER_API_PORT/api/$2"
}

# In every request for totals, also in those of lilyq.
totals_parameter=enable_queue_totals

# totals_path() of tests/harness/broker.py explains the query, and how old totals can be.
totals() {
    api GET "queues/$1?disable_stats=true&$totals_parameter=true"
}

await_totals() {
    local -r deadline=$((SECONDS + patience))
    local listing
    until listing=$(totals "$vhost") && [[ $(jq "$2" <<<"$listing") == true ]]; do
        if ((SECONDS >= deadline)); then
            fail "$1"
            diag "the last totals: $(jq -c 'map({name, messages, messages_ready})' <<<"$listing")"
            return 1
        fi
        pause 0.2
    done
    pass "$1"
}

release=$(node_version)
BROKER_VERSION=$release

at_least() {
    [[ $(printf '%s\n' "$1" "$release" | sort -V | head -n 1) == "$1" ]]
}

encoded() {
    [[ $1 == *[!a-z0-9._-]* ]] || { printf '%s' "$1" && return; }
    jq -rn --arg text "$1" '$text | @uri'
}

vhost_number=0

# Whether a vhost runs on every node that does. One that was still starting when the
# vhost was made never starts it by itself: it is told to.
vhost_runs() {
    local left node
    if [[ -z ${cluster_size:-} ]]; then
        [[ $(api GET "vhosts/$1") =~ \"cluster_state\":\{[^}]*:\"running\" ]]
        return
    fi
    left=$(jq -rn --argjson nodes "$(api GET nodes)" --argjson vhost "$(api GET "vhosts/$1")" \
        '$nodes[] | select(.running).name | select($vhost.cluster_state[.] != "running")') ||
        return 1
    for node in $left; do
        api POST "vhosts/$1/start/$node" '{}'
    done
    [[ -z $left ]]
}

# Makes a vhost, which takes some time to start on the nodes of a cluster: more
# than one request may be needed when the machine has much else to do.
make_vhost() {
    local -r deadline=$((SECONDS + patience))
    until api PUT "vhosts/$1" '{}' && vhost_runs "$1"; do
        ((SECONDS < deadline)) || return 1
        pause 0.2
    done
}

new_vhost() {
    ((++vhost_number))
    vhost=test-$$-$vhost_number
    url=amqp://$BROKER_USER@127.0.0.1:$BROKER_PORT/$vhost
    export LILYQ_PASSWORD=$BROKER_PASSWORD
    make_vhost "$vhost" || bail_out "no vhost $vhost"
    allow "$BROKER_USER" '.*' '.*' '.*'
    # a cluster ends with its vhosts, and may not be able to delete any
    [[ -n ${cluster_size:-} ]] || at_exit "api DELETE vhosts/$vhost"
}

allow() {
    local -a rights=("${@:2}")
    rights=("${rights[@]//\\/\\\\}")
    rights=("${rights[@]//\"/\\\"}")
    api PUT "permissions/$vhost/$1" "{\"configure\":\"${rights[0]}\",
        \"write\":\"${rights[1]}\",\"read\":\"${rights[2]}\"}" ||
        bail_out "no rights in $vhost for $1"
}

new_user() {
    local -r name=$1-$$
    user=$name
    user_url=amqp://$name@127.0.0.1:$BROKER_PORT/$vhost
    api PUT "users/$name" "{\"password\":\"$user_password\",\"tags\":\"\"}" ||
        bail_out "no user $name"
    allow "$name" "$2" "$3" "$4"
    at_exit "api DELETE users/$name"
}

declare_queue() {
    api PUT "queues/$vhost/$(encoded "$1")" "$2"
}

declare_exchange() {
    api PUT "exchanges/$vhost/$(encoded "$1")" "$2"
}

# 4.3 exports no "internal" that is false, and the type of a queue twice.
in_order() {
    jq -S 'def by(f): sort_by(f) | map(del(.vhost));
        {exchanges: .exchanges | by(.name) | map(.internal //= false),
         queues: .queues | by(.name) | map(del(.type)),
         bindings: .bindings | by([.source, .destination, .routing_key])}'
}

definitions() {
    api GET "definitions/$vhost" | in_order >"$1"
}

print_plan() {
    "$lilyq" plan -q --fail-on never "$@"
}

planned() {
    print_plan -o definitions "${@:2}" | in_order >"$1"
}

queue() {
    local name=$1
    shift
    cat <<END
[queue:$name] ; lilyq:ignore LQ001 a test
exchange_name = orders
routing_key = $name
retention.main_max_messages = 1000
retention.main_max_bytes = 1000000
retention.retry_bucket_max_messages = 100
retention.retry_bucket_max_bytes = 100000
retention.dead_letter_max_messages = 500
retention.dead_letter_max_bytes = 500000
END
    (($# == 0)) || printf '%s\n' "$@"
    echo
}

# All that the runs wrote, for the last test.
seen=$tap_scratch/seen
: >"$seen"

apply_to() {
    run "$lilyq" apply --url "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

apply() {
    apply_to "$url" "$@"
}

peer() {
    run_peer peer.py "$@"
}

rude() {
    run_peer rude.py "$@"
}

run_relay() {
    run_peer ../harness/relay.py "$@"
}

run_peer() {
    local pid tries
    rm -f port
    /usr/bin/python3 "$here/$1" "${@:2}" >port 2>peer.err &
    pid=$!
    at_exit "kill $pid 2>/dev/null"
    for ((tries = 0; tries < 6000; tries++)); do
        if [[ -s port ]]; then
            peer_port=$(<port)
            return
        fi
        pause 0.05
    done
    bail_out "$1 did not start: $(<peer.err)"
}

# await_fault: waits until the last peer went wrong
await_fault() {
    local tries
    for ((tries = 0; tries < 6000; tries++)); do
        [[ ! -s peer.err ]] || return
        pause 0.05
    done
    bail_out 'the peer never went wrong'
}

no_password_shown() {
    isnt "$(<"$seen")" '' 'there is output to look through'
    hasnt "$(<"$seen")" "$BROKER_PASSWORD" "no output shows the administrator's password"
    hasnt "$(<"$seen")" "$user_password" "no output shows a user's password"
}
