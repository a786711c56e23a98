#!/bin/bash
#
# `sync --live` and `migrate --live` replace queues under running consumers, and may be
# killed. Every confirmed message is handled or still waits, nothing of lilyq's is left,
# no idle consumer waits long, and no other connection is closed. Each seed is one
# scenario; see live_scenario.py.
#
#     [NODES=3] tests/conservation/live.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else a few. With NODES=3, lilyq connects through HAProxy.
# LILYQ names another program to test, and BROKER_ROOT another RabbitMQ.

# shellcheck disable=SC2034 # for lib.sh and node.sh
node_settings='collect_statistics_interval = 5000'
# shellcheck disable=SC2034
[[ ${NODES:-1} == 1 ]] || cluster_size=$NODES
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# round_robin SETTING PORT: prints a section that leads from PORT to that port of each node.
round_robin() {
    local node
    printf '%s\n' "listen $1" 'mode tcp' 'balance roundrobin' "bind 127.0.0.1:$2" \
        "timeout "{connect,client,server}" ${patience}s"
    for node in "$nodes"/*; do
        echo "server node${node##*/} 127.0.0.1:$(sed -n "s/^BROKER_$1=//p" "$node/settings")"
    done
}

# shellcheck disable=SC2154 # node.sh sets node_ports
if [[ -n ${cluster_size:-} ]]; then
    node_free_ports 2
    export HAPROXY_PORT=${node_ports[0]} HAPROXY_API_PORT=${node_ports[1]}
    { round_robin PORT "$HAPROXY_PORT" && round_robin API_PORT "$HAPROXY_API_PORT"; } >haproxy.cfg
    PATH=$PATH:/usr/sbin haproxy -db -n 400 -f haproxy.cfg >&2 &
    at_exit "kill $!"
    wait_until 'HAProxy listens' node_listening "$HAPROXY_API_PORT"
fi

python_test conservation/live_main.py "$@"
