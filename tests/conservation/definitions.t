#!/bin/bash
#
# A definitions file changes, and the drift ends without the loss of a confirmed
# message: by the commands that lilyq prints (advice.py), by a single sync
# (sync.py), and by a sync that changes the routes of waiting messages
# (routes.py, subscribers.py). Each seed is one scenario for each of these files.
#
#     [NODES=3] tests/conservation/definitions.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else one seed for each risk of risks.py and a
# few for the other ways. WAYS=advice, sync or routes plays only that way;
# WAYS=services and WAYS=subscribers are the two halves of routes.
# LILYQ names another program to test, and BROKER_ROOT another RabbitMQ.

# shellcheck disable=SC2034 # for lib.sh and node.sh
node_plugins=rabbitmq_shovel,rabbitmq_federation node_settings='collect_statistics_interval = 5000'
# shellcheck disable=SC2034
[[ ${NODES:-1} == 1 ]] || cluster_size=$NODES
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=$build/tests/agreement/vectors
python_test conservation/definitions_main.py "$@"
