#!/bin/bash
#
# A definitions file changes, and the commands that lilyq prints end the drift
# without losing a confirmed message. Each seed is one scenario; see advice.py.
#
#     [NODES=3] tests/conservation/definitions.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else one seed for each risk of risks.py.
# LILYQ names another program to test, and BROKER_ROOT another RabbitMQ.

# shellcheck disable=SC2034 # for lib.sh and node.sh
node_plugins=rabbitmq_shovel,rabbitmq_federation node_settings='collect_statistics_interval = 5000'
# shellcheck disable=SC2034
[[ ${NODES:-1} == 1 ]] || cluster_size=$NODES
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

[[ -z ${cluster_size:-} ]] || export BROKER_NODES=$nodes
export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # advice.py prints the plan
SEEDS=${SEEDS:-1-9 11} LILYQ=$lilyq BROKER_VERSION=$release \
    /usr/bin/python3 -B "$root/tests/conservation/advice.py" "$@"
